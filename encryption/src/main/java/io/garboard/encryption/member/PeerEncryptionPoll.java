package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.service.EncryptionService.MemberAnswer;
import io.garboard.encryption.config.EncryptionSettings;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.UnwrappedKeyring;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Polls all members for their encryption status, and decides from the responses whether new settings may take effect, a
 * new epoch may become active, or an old one may be retired. Thread-safe, except for {@link #mayActivate}.
 */
final class PeerEncryptionPoll {

    private final Consumer<Consumer<List<MemberAnswer>>> members;
    private final Set<ByteString> prefixes;
    private final boolean passKubernetes;
    private final long patienceNanos;
    private final LongSupplier nanoClock;
    private String waitingFor = "";
    private long sinceNanos;

    /** @param members polls all members, like {@link io.garboard.core.service.EncryptionService#ask} */
    PeerEncryptionPoll(
            Consumer<Consumer<List<MemberAnswer>>> members, EncryptionSettings settings, LongSupplier nanoClock) {
        this.members = members;
        this.prefixes = new HashSet<>(MemberEncryption.bytes(settings.prefixes()));
        this.passKubernetes = settings.passKubernetes();
        this.patienceNanos = settings.awaitUnreachable().toNanos();
        this.nanoClock = nanoClock;
    }

    /** Polls all members, blocking for up to 30 seconds. A member that did not respond has a null response. */
    List<MemberAnswer> ask() throws InterruptedException {
        CompletableFuture<List<MemberAnswer>> answers = new CompletableFuture<>();
        members.accept(answers::complete);
        try {
            return answers.get(30, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("the poll of the members did not complete", e);
        }
    }

    /** Builds this member's response to a poll: its unwrapped epochs and its encryption settings. */
    static PeerEncryptionResponse ownAnswer(
            @Nullable EncryptionSettings settings, @Nullable UnwrappedKeyring unwrapped) {
        PeerEncryptionResponse.Builder answer = PeerEncryptionResponse.newBuilder();
        if (unwrapped != null) {
            answer.setKeyringId(idOf(unwrapped.keyring())).addAllUnwrappedEpochs(unwrapped.unwrappedEpochs());
        }
        if (settings != null) {
            answer.setConfigured(true)
                    .addAllPrefixes(MemberEncryption.bytes(settings.prefixes()))
                    .setPassKubernetes(settings.passKubernetes());
        }
        return answer.build();
    }

    private static ByteString idOf(Keyring keyring) {
        return ByteString.copyFrom(keyring.id().toBytes());
    }

    /** Whether the replicated state already matches this member's encryption settings. */
    boolean isInForce(EncryptionState state) {
        boolean passing = state.getRequiredValueStartsList().contains(EncryptionRules.KUBERNETES_MARK);
        return sameAs(state.getSecretPrefixesList()) && (prefixes.isEmpty() || passing == passKubernetes);
    }

    private boolean sameAs(Collection<ByteString> others) {
        return prefixes.equals(new HashSet<>(others));
    }

    /**
     * Returns the responding members whose encryption settings differ from this member's, or that have none. The
     * encrypted prefixes are cluster-wide and change only once this list is empty; otherwise every leader change could
     * change them. So in a rolling update the old prefixes stay in effect until the last member has the new ones.
     */
    List<String> dissenters(List<MemberAnswer> answers) {
        return answers.stream()
                .filter(member -> member.answer() != null && !agrees(member.answer()))
                .map(MemberAnswer::name)
                .toList();
    }

    private boolean agrees(PeerEncryptionResponse answer) {
        return answer.getConfigured()
                && sameAs(answer.getPrefixesList())
                && answer.getPassKubernetes() == passKubernetes;
    }

    /**
     * Whether the keyring's newest epoch may become active, which requires that no member loses the ability to read
     * values. Confined to the controller's thread.
     *
     * <p>Activation waits indefinitely for this member, and for any that has unwrapped the active epoch but not the new
     * one. A member that is unreachable or has no key loses nothing, so activation waits for it only for a limited
     * time, in case it is just starting. It unwraps the new epoch when it returns, and fails requests for secrets with
     * UNAVAILABLE until then.
     */
    boolean mayActivate(Keyring keyring, List<MemberAnswer> answers) {
        int epoch = keyring.newest().number();
        String which = keyring.id() + "/" + epoch;
        if (!which.equals(waitingFor)) {
            waitingFor = which;
            sinceNanos = nanoClock.getAsLong();
        }
        boolean patient = nanoClock.getAsLong() - sinceNanos < patienceNanos;
        for (MemberAnswer member : answers) {
            boolean waited = patient || member.self() || hasUnwrapped(member, keyring, keyring.activeEpoch());
            if (!hasUnwrapped(member, keyring, epoch) && waited) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasUnwrapped(MemberAnswer member, Keyring keyring, int epoch) {
        PeerEncryptionResponse answer = member.answer();
        return answer != null
                && answer.getKeyringId().equals(idOf(keyring))
                && answer.getUnwrappedEpochsList().contains(epoch);
    }

    /** Returns a human-readable reason for each member that delays the activation of the newest epoch. */
    static List<String> obstaclesToActivation(Keyring keyring, List<MemberAnswer> answers) {
        List<String> obstacles = new ArrayList<>();
        for (MemberAnswer member : answers) {
            if (member.answer() == null) {
                obstacles.add(member.name() + " does not respond");
            } else if (!hasUnwrapped(member, keyring, keyring.newest().number())) {
                obstacles.add(member.name() + " has not unwrapped it");
            }
        }
        return obstacles;
    }

    /** Returns the oldest epoch if re-encryption has moved all stored values off it, and otherwise null. */
    static Keyring.@Nullable Epoch retirementCandidate(EncryptionState state, Keyring keyring) {
        boolean complete = state.hasReencryption()
                && state.getReencryption().getComplete()
                && state.getReencryption().getUnreadable() == 0;
        Keyring.Epoch oldest = keyring.inUse().get(0);
        return complete && oldest.number() < keyring.activeEpoch() ? oldest : null;
    }

    /**
     * Returns a human-readable reason for each member that may still need the {@link #retirementCandidate} epoch: it
     * has a log entry or a snapshot from before the re-encryption completed, or it did not respond.
     */
    static List<String> obstaclesToRetirement(EncryptionState state, List<MemberAnswer> answers) {
        long completeIndex = state.getReencryption().getCompleteIndex();
        List<String> obstacles = new ArrayList<>();
        for (MemberAnswer member : answers) {
            PeerEncryptionResponse answer = member.answer();
            if (answer == null) {
                obstacles.add(member.name() + " does not respond");
            } else if (answer.getForgottenIndex() < completeIndex) {
                obstacles.add(member.name() + " keeps entries from " + (answer.getForgottenIndex() + 1) + " on, up to "
                        + completeIndex + " may need it");
            }
        }
        return obstacles;
    }
}
