package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.service.EncryptionService.MemberResponse;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.KeyringEditor;
import io.garboard.encryption.keyring.KeyringUnwrapper;
import io.garboard.encryption.member.KeyringAdminService.KeyringChangeException;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.WrappedKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the keyring may move from a previous key service to the current one: once every member has the same
 * current key. Equal configurations would not prove that, so each member sends a probe, a test value wrapped by its own
 * service. Methods block on the key service. Thread-safe.
 */
final class KeyServiceChange {

    private final KeyringUnwrapper unwrapper;
    private final KeyringEditor editor;
    private final PeerEncryptionPoll peers;
    /** A keyring known to be wrapped by the current key service, remembered to avoid further service calls. */
    private volatile @Nullable Done done;

    private record Done(Keyring keyring, String currentKeyId) {}

    KeyServiceChange(KeyringUnwrapper unwrapper, PeerEncryptionPoll peers) {
        this.unwrapper = unwrapper;
        this.editor = unwrapper.editor();
        this.peers = peers;
    }

    /** Adds the probe, a test value wrapped by this member's key service, to the status sent to other members. */
    static PeerEncryptionResponse withProbe(PeerEncryptionResponse own, @Nullable WrappedKey probe) {
        return probe == null
                ? own
                : own.toBuilder()
                        .setProbeKeyId(probe.keyId())
                        .setProbe(ByteString.copyFrom(probe.bytes()))
                        .build();
    }

    boolean isPending(Keyring keyring) {
        Done now = new Done(keyring, unwrapper.serviceStatus().currentKeyId());
        if (!editor.hasPreviousServices() || now.equals(done)) {
            return false;
        }
        boolean isDone = editor.isOnCurrentService(keyring);
        done = isDone ? now : null;
        return !isDone;
    }

    /** Returns the reasons not to switch to the current key service yet, such as a member that does not respond. */
    List<String> obstacles() throws InterruptedException {
        List<MemberResponse> members = peers.ask();
        List<String> obstacles = new ArrayList<>();
        for (MemberResponse member : members) {
            PeerEncryptionResponse response = member.response();
            if (response == null) {
                obstacles.add(member.name() + " does not respond");
            } else if (response.getProbe().isEmpty()) {
                obstacles.add(member.name() + " has no previousKeyServices, or cannot use its keyService");
            }
        }
        if (!obstacles.isEmpty()) {
            return obstacles;
        }
        return otherKeys(members);
    }

    /** Returns why the previous key services must stay configured; empty if they can be removed. */
    List<String> whyNeeded(Keyring keyring) throws InterruptedException {
        if (isPending(keyring)) {
            List<String> obstacles = obstacles();
            return obstacles.isEmpty() ? List.of("the leader has not rewrapped the keyring yet") : obstacles;
        }
        // The keyring has moved, but other members may already be configured with a different key service.
        return otherKeys(peers.ask().stream()
                .filter(member -> member.response() != null
                        && !member.response().getProbe().isEmpty())
                .toList());
    }

    private List<String> otherKeys(List<MemberResponse> members) {
        try {
            String keyId = editor.probe().keyId();
            return members.stream()
                    .filter(member -> !hasKey(Objects.requireNonNull(member.response()), keyId))
                    .map(member -> "the keyService of " + member.name() + " has another key")
                    .toList();
        } catch (KeyServiceException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    private boolean hasKey(PeerEncryptionResponse response, String keyId) {
        return response.getProbeKeyId().equals(keyId)
                && editor.accepts(new WrappedKey(keyId, response.getProbe().toByteArray()));
    }

    /**
     * Throws if a key service change is pending and wrapping with the new service could lock a member out. The check is
     * skipped if the previous key is lost, so that a member that is down does not block the rescue.
     */
    void checkMayWrap(Keyring keyring) throws KeyringChangeException, InterruptedException {
        List<String> obstacles = isPending(keyring) && !editor.isKeyLost(keyring) ? obstacles() : List.of();
        if (!obstacles.isEmpty()) {
            throw new KeyringChangeException(
                    "finish the change of the key service first: " + String.join("; ", obstacles));
        }
    }
}
