package io.garboard.encryption.member;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.Reencryption;
import io.garboard.core.service.EncryptionService;
import io.garboard.core.service.EncryptionService.MemberAnswer;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.KeyringUnwrapper;
import io.garboard.encryption.keyring.KeyringUnwrapper.ServiceStatus;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** What {@code garboard keyring status} shows. Any thread. */
final class KeyringStatusReport {

    private final EncryptionService core;
    private final KeyringUnwrapper unwrapper;
    private final PeerEncryptionPoll peers;

    KeyringStatusReport(EncryptionService core, KeyringUnwrapper unwrapper, PeerEncryptionPoll peers) {
        this.core = core;
        this.unwrapper = unwrapper;
        this.peers = peers;
    }

    /** Blocks for as long as members take to answer. */
    String text() throws InterruptedException {
        EncryptionState state = core.state();
        List<MemberAnswer> members = peers.ask();
        List<String> lines = new ArrayList<>();
        Keyring keyring = MemberEncryption.keyringOf(state);
        if (keyring == null) {
            lines.add("keyring: none");
        } else {
            lines.add("keyring: " + keyring.id() + " generation " + keyring.generation());
            keyring.epochs().forEach(epoch -> lines.add(line(epoch, keyring)));
        }
        state.getSecretPrefixesList().forEach(prefix -> lines.add("encrypted: " + prefix.toStringUtf8()));
        state.getFormerPrefixesList().forEach(prefix -> lines.add("being decrypted: " + prefix.toStringUtf8()));
        if (state.hasReencryption()) {
            lines.add(line(state.getReencryption()));
        }
        if (keyring != null && keyring.newest().number() > keyring.activeEpoch()) {
            lines.add("epoch " + keyring.newest().number() + " waits: "
                    + String.join(", ", PeerEncryptionPoll.obstaclesToActivation(keyring, members)));
        }
        Keyring.Epoch old = keyring == null ? null : PeerEncryptionPoll.retirementCandidate(state, keyring);
        if (old != null) {
            lines.add("epoch " + old.number() + " is kept: "
                    + String.join(", ", PeerEncryptionPoll.obstaclesToRetirement(state, members)));
        }
        List<String> dissenters = peers.dissenters(members);
        if (!dissenters.isEmpty()) {
            lines.add("configured otherwise than this member: " + String.join(", ", dissenters));
        }
        lines.add(line(unwrapper.serviceStatus()));
        // The command escapes all else, but cannot tell a newline in a name from the end of a line.
        lines.replaceAll(line -> line.replace("\n", "\\n"));
        return String.join("\n", lines) + "\n";
    }

    private static String use(Keyring.Epoch epoch, Keyring keyring) {
        if (epoch.isRetired()) {
            return "retired";
        }
        return epoch.number() == keyring.activeEpoch()
                ? "active"
                : epoch.number() > keyring.activeEpoch() ? "new" : "old";
    }

    private static String line(Keyring.Epoch epoch, Keyring keyring) {
        String use = use(epoch, keyring) + (epoch.isRetired() ? " " + epoch.retired() : "");
        return "epoch " + epoch.number() + ": " + use + ", created " + epoch.created() + ", wrapped by "
                + epoch.provider() + " with key " + epoch.keyId();
    }

    private static String line(Reencryption reencryption) {
        String unreadable = reencryption.getUnreadable() == 0
                ? ""
                : ", " + reencryption.getUnreadable() + " unreadable and left as they are";
        return reencryption.getComplete()
                ? "stored values: all as they should be, " + reencryption.getRewritten() + " rewritten" + unreadable
                : "stored values: looked at up to revision " + EncryptionMetrics.reachedRevision(reencryption) + " of "
                        + reencryption.getEndRevision() + ", " + reencryption.getRewritten() + " rewritten"
                        + unreadable;
    }

    private static String line(ServiceStatus state) {
        String health = state.failure().isEmpty() ? "ok" : state.failure();
        String since = state.millisSinceAnswer().isPresent()
                ? ", last answered " + state.millisSinceAnswer().getAsLong() / 1000 + " s ago"
                : "";
        String rewrap = state.rewrapNeeded() ? ", rotate-kek is due: its current key is " + state.currentKeyId() : "";
        return "key service: " + health + since + rewrap;
    }

    /** Blocks like {@link #text}. */
    String json() throws InterruptedException {
        EncryptionState state = core.state();
        List<MemberAnswer> members = peers.ask();
        Keyring keyring = MemberEncryption.keyringOf(state);
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
            json.writeStartObject();
            if (keyring != null) {
                write(json, keyring);
                if (keyring.newest().number() > keyring.activeEpoch()) {
                    write(json, "activationBlockedBy", PeerEncryptionPoll.obstaclesToActivation(keyring, members));
                }
                if (PeerEncryptionPoll.retirementCandidate(state, keyring) != null) {
                    write(json, "retirementBlockedBy", PeerEncryptionPoll.obstaclesToRetirement(state, members));
                }
            }
            write(json, "encryptedPrefixes", texts(state.getSecretPrefixesList()));
            write(json, "decryptingPrefixes", texts(state.getFormerPrefixesList()));
            write(json, "membersWithOtherConfig", peers.dissenters(members));
            if (state.hasReencryption()) {
                write(json, state.getReencryption());
            }
            write(json, unwrapper.serviceStatus());
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    private static List<String> texts(List<ByteString> prefixes) {
        return prefixes.stream().map(ByteString::toStringUtf8).toList();
    }

    private static void write(JsonGenerator json, String name, List<String> texts) throws IOException {
        json.writeFieldName(name);
        json.writeArray(texts.toArray(String[]::new), 0, texts.size());
    }

    private static void write(JsonGenerator json, Keyring keyring) throws IOException {
        json.writeStringField("keyring", String.valueOf(keyring.id()));
        json.writeNumberField("generation", keyring.generation());
        json.writeArrayFieldStart("epochs");
        for (Keyring.Epoch epoch : keyring.epochs()) {
            json.writeStartObject();
            json.writeNumberField("epoch", epoch.number());
            json.writeStringField("state", use(epoch, keyring));
            json.writeStringField("created", epoch.created().toString());
            if (epoch.isRetired()) {
                json.writeStringField("retired", String.valueOf(epoch.retired()));
            }
            json.writeStringField("provider", epoch.provider());
            json.writeStringField("keyId", epoch.keyId());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static void write(JsonGenerator json, Reencryption reencryption) throws IOException {
        json.writeObjectFieldStart("reencryption");
        json.writeBooleanField("complete", reencryption.getComplete());
        if (!reencryption.getComplete()) {
            json.writeNumberField("revision", EncryptionMetrics.reachedRevision(reencryption));
            json.writeNumberField("endRevision", reencryption.getEndRevision());
        }
        json.writeNumberField("rewritten", reencryption.getRewritten());
        json.writeNumberField("unreadable", reencryption.getUnreadable());
        json.writeEndObject();
    }

    private static void write(JsonGenerator json, ServiceStatus service) throws IOException {
        json.writeObjectFieldStart("keyService");
        json.writeBooleanField("healthy", service.failure().isEmpty());
        json.writeStringField("error", service.failure());
        json.writeStringField("currentKeyId", service.currentKeyId());
        json.writeBooleanField("rotateKekDue", service.rewrapNeeded());
        if (service.millisSinceAnswer().isPresent()) {
            json.writeNumberField(
                    "millisSinceResponse", service.millisSinceAnswer().getAsLong());
        }
        json.writeEndObject();
    }
}
