package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.peer.wire.KeyringTrial;
import io.garboard.core.peer.wire.KeyringTrialResult;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.service.EncryptionService;
import io.garboard.core.service.EncryptionService.MemberResponse;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.member.KeyringAdminService.KeyringChangeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Has the other running members unwrap a keyring before the cluster relies on it. Equal key IDs would prove too little:
 * a member may be allowed to encrypt with a key, and not to decrypt. Confined to one thread.
 */
final class KeyringProposal {

    /** How long a responding member's key service may take. */
    private static final long TIMEOUT_SECONDS = 60;

    private final EncryptionService core;
    private final Keyring keyring;
    private final Predicate<PeerEncryptionResponse> needsKeys;
    private final Duration awaitUnreachable;
    private final EncryptionClock clock;
    private final KeyringTrial trial;
    private final long beganNanos;
    private final Set<Long> responded = new HashSet<>();
    private final Set<Long> proven = new HashSet<>();
    private final List<String> unchecked = new ArrayList<>();

    /** @param needsKeys selects, by their responses, the members that must be able to unwrap the keyring */
    KeyringProposal(
            EncryptionService core,
            Keyring keyring,
            Predicate<PeerEncryptionResponse> needsKeys,
            Duration awaitUnreachable,
            EncryptionClock clock) {
        this.core = core;
        this.keyring = keyring;
        this.needsKeys = needsKeys;
        this.awaitUnreachable = awaitUnreachable;
        this.clock = clock;
        this.beganNanos = clock.nanoTime();
        this.trial = KeyringTrial.newBuilder()
                .setId(ThreadLocalRandom.current().nextLong())
                .setKeyring(ByteString.copyFrom(keyring.toBytes()))
                .build();
    }

    boolean isFor(Keyring other) {
        return keyring.equals(other);
    }

    /**
     * Polls the members once, and returns whether all that can be asked have unwrapped the keyring.
     *
     * @throws KeyringChangeException if a member cannot unwrap it, or takes too long
     */
    boolean isProven() throws KeyringChangeException, InterruptedException {
        long waitedNanos = clock.nanoTime() - beganNanos;
        List<String> awaited = new ArrayList<>();
        unchecked.clear();
        for (MemberResponse member : PeerEncryptionPoll.await(done -> core.askToTry(trial, done))) {
            PeerEncryptionResponse response = member.response();
            long id = member.member().id();
            if (member.self() || proven.contains(id) || (response != null && !needsKeys.test(response))) {
                continue;
            }
            if (response == null) {
                // A member that has responded is running, so one missed poll does not excuse it.
                if (responded.contains(id) || waitedNanos < awaitUnreachable.toNanos()) {
                    awaited.add(member.name());
                } else {
                    unchecked.add(member.name() + " does not respond");
                }
            } else if (!response.getTriesKeyrings()) {
                unchecked.add(member.name() + " runs an older release");
            } else if (hasUnwrapped(member.name(), response)) {
                proven.add(id);
            } else {
                responded.add(id);
                awaited.add(member.name());
            }
        }
        if (!awaited.isEmpty() && waitedNanos > TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)) {
            throw new KeyringChangeException("the keyring is unchanged: " + String.join(", ", awaited)
                    + " did not unwrap the new one within " + TIMEOUT_SECONDS
                    + " s. Check the key service there, and try again");
        }
        return awaited.isEmpty();
    }

    /** The members that the last poll could not ask, each with the reason. */
    List<String> unchecked() {
        return List.copyOf(unchecked);
    }

    private boolean hasUnwrapped(String name, PeerEncryptionResponse response) throws KeyringChangeException {
        for (KeyringTrialResult result : response.getTrialResultsList()) {
            if (result.getId() != trial.getId()) {
                continue;
            }
            if (!result.getError().isEmpty()) {
                throw new KeyringChangeException("the keyring is unchanged: " + name + " cannot unwrap with key "
                        + keyring.active().keyId() + ". Give every member that key, and try again. The key service of "
                        + name + " says: " + result.getError());
            }
            return true;
        }
        return false;
    }
}
