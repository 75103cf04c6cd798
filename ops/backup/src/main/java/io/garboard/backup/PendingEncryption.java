package io.garboard.backup;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.service.EncryptionService;
import io.garboard.core.service.EncryptionService.MemberResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a cluster may store values in clear that it is meant to encrypt. That recurs whenever a prefix is
 * added. Thread-safe.
 */
public final class PendingEncryption {

    /** An unreachable member must not delay the capture that a compaction waits for. */
    private static final long POLL_MILLIS = 500;

    private final EncryptionService cluster;
    private final BooleanSupplier mayHaveOtherSecrets;
    private volatile @Nullable List<MemberResponse> members;

    /** @param mayHaveOtherSecrets whether Secrets may be stored under a prefix that the state does not have yet */
    public PendingEncryption(EncryptionService cluster, BooleanSupplier mayHaveOtherSecrets) {
        this.mayHaveOtherSecrets = mayHaveOtherSecrets;
        this.cluster = cluster;
    }

    /** Whether encryption is on, and has reached every stored value. Asks the members. */
    public boolean hasFinished() throws InterruptedException {
        return cluster.state().getSecretPrefixesCount() > 0 && reason(0).isEmpty();
    }

    /** Asks the members, and says why the rows after a revision may have such values. Empty if they have none. */
    Optional<String> reason(long afterRevision) throws InterruptedException {
        CountDownLatch answered = new CountDownLatch(1);
        cluster.ask(responses -> {
            members = responses;
            answered.countDown();
        });
        var unused = answered.await(POLL_MILLIS, TimeUnit.MILLISECONDS);
        return reason(cluster.state(), afterRevision);
    }

    /** Says the same of rows that were read together with {@code state}, by the members' last answers. */
    Optional<String> reason(EncryptionState state, long afterRevision) {
        if (state.getSecretPrefixesCount() > 0 && state.getPlainUntilRevision() > afterRevision) {
            return Optional.of("stored values are being encrypted");
        }
        List<MemberResponse> known = members;
        if (known == null) {
            return Optional.of("the members have not yet said what they encrypt");
        }
        KeyPrefixes encrypted = KeyPrefixes.of(state.getSecretPrefixesList());
        for (MemberResponse member : known) {
            for (ByteString prefix : member.response() == null
                    ? List.<ByteString>of()
                    : member.response().getPrefixesList()) {
                if (!encrypted.match(prefix)) {
                    return Optional.of(member.name() + " is configured to encrypt " + KeyPrefixes.text(prefix)
                            + ", which is not in effect yet");
                }
            }
        }
        return mayHaveOtherSecrets.getAsBoolean()
                ? Optional.of("the search for Secrets under other prefixes has not finished")
                : Optional.empty();
    }
}
