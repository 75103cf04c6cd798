package io.garboard.etcdproxy.encryption;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.Responses;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.etcdproxy.encryption.ProxyRegister.Register;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles an encryption state that no proxy wrote: its key was deleted or overwritten directly in the upstream etcd, or
 * that etcd was restored. Confined to one thread.
 *
 * <p>A state is used for writes only if it has the data key of every current encrypted value. If only the state in
 * memory does, it is written back. If neither does, puts under the encrypted prefixes are blocked, since a second
 * keyring would leave no single state that decrypts everything.
 */
final class KeyringRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(KeyringRecovery.class);
    private static final String KEY = SharedState.KEY.toStringUtf8();

    /** The delay before a failed keyring check is repeated. Each check reads every encrypted value. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final KvService upstream;
    private final UpstreamRows rows;
    private final SharedStateKey shared;
    private final LongSupplier nanoClock;

    /** The mod revision of the state that was last checked; -1 before the first check. */
    private long checkedRevision = -1;

    private long checkedNanos;
    private long seenNanos;

    KeyringRecovery(KvService upstream, UpstreamRows rows, SharedStateKey shared, LongSupplier nanoClock) {
        this.upstream = upstream;
        this.rows = rows;
        this.shared = shared;
        this.nanoClock = nanoClock;
    }

    /**
     * Brings this proxy's encryption state and the stored one into agreement, or sets {@link SharedStateKey#error}.
     *
     * @param known the state that this proxy had in memory before it requested {@code read}
     * @param configured the prefixes in this proxy's configuration
     */
    void reconcile(SharedState known, Register read, List<ByteString> configured) throws IOException {
        SharedState stored = read.encryption();
        long now = nanoClock.getAsLong();
        boolean isDue;
        if (shared.error().isEmpty()) {
            // While this proxy was cut off, a keyring may have been created and lost.
            boolean wasAway = known.keyring() == null && now - seenNanos > ProxyRegister.STALE_AFTER_NANOS;
            isDue = checkedRevision < 0
                    || wasAway
                    || stored.modRevision() < known.modRevision()
                    || !stored.follows(known);
        } else {
            isDue = stored.modRevision() != checkedRevision || now - checkedNanos > RETRY_NANOS;
        }
        if (isDue) {
            report(check(known, stored, read.revision(), configured));
            checkedRevision = stored.modRevision();
            checkedNanos = nanoClock.getAsLong();
        }
        shared.publish(stored);
        seenNanos = nanoClock.getAsLong();
    }

    /** Adopts the stored state, or writes {@code known} back. Returns why neither is safe, or an empty string. */
    private String check(SharedState known, SharedState stored, long revision, List<ByteString> configured)
            throws IOException {
        Set<Prefix> prefixes = new LinkedHashSet<>(Prefix.of(known.state()));
        prefixes.addAll(Prefix.of(stored.state()));
        configured.forEach(prefix -> prefixes.add(new Prefix(prefix)));
        long unreadable = rows.newestUnreadable(stored, prefixes, revision);
        // Even if no current value needs the keyring, old revisions may, and new values must still be encrypted.
        boolean isLost = stored.keyring() == null && !configured.isEmpty();
        boolean isRolledBack = stored.modRevision() > known.modRevision() && known.follows(stored);
        if (known.keyring() != null
                && (unreadable > 0 || ((isLost || isRolledBack) && !stored.follows(known)))
                && rows.newestUnreadable(known, prefixes, revision) == 0) {
            writeBack(known, stored, revision);
            return "";
        }
        if (unreadable > 0) {
            return "the keyring in " + KEY
                    + " was deleted or replaced: it has no key for the value written at revision " + unreadable
                    + ". Restore it from that revision or from a snapshot; see docs/proxy.md#lost-keyring";
        }
        if (stored.isMalformed()) {
            return KEY
                    + " does not hold a valid keyring. Restore it, or delete it in the upstream if nothing is encrypted";
        }
        if (stored.conflictsWith(known)) {
            // A restart is needed, because the keyring in memory never reverts to an earlier generation.
            return "the upstream was restored to an older keyring than this proxy has in memory. Restart this proxy";
        }
        shared.adopt(stored, known);
        return "";
    }

    private void writeBack(SharedState known, SharedState stored, long revision) throws IOException {
        // Values may have been written under other rules meanwhile, so re-encryption starts over.
        EncryptionState state = SharedStateChanges.reencrypting(known.state(), revision);
        TxnRequest.Builder txn =
                TxnRequest.newBuilder().addCompare(stored.isCurrent()).addSuccess(SharedState.write(state));

        // Another proxy may have encrypted a value with the stored keyring since the scan.
        for (Prefix prefix : rows.withoutWildcards(Prefix.of(stored.state()), revision)) {
            txn.addCompare(Txns.nothingNewer(prefix.start(), prefix.end(), revision));
        }
        TxnResponse response =
                Responses.await(callback -> upstream.txn(RequestContext.INTERNAL, txn.build(), callback));
        if (!response.getSucceeded()) {
            throw new IOException("the upstream changed while " + KEY + " was being restored; retrying");
        }
        shared.adopt(SharedState.of(state, response.getHeader().getRevision()), known);
        LOG.warn("{} was deleted or overwritten in the upstream; restored it from this proxy's memory", KEY);
    }

    private void report(String error) {
        if (!error.isEmpty()) {
            LOG.error("writes under encrypted prefixes are blocked: {}", error);
        } else if (!shared.error().isEmpty()) {
            LOG.info("the keyring matches the stored values again");
        }
        shared.setError(error);
    }
}
