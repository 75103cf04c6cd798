package io.garboard.core.service;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.EncryptionChange;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.RewriteRows;
import io.garboard.core.peer.wire.KeyringTrial;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.row.RowDecryptor;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The operations that the encryption layer needs from the store: keeping the replicated encryption state, and scanning
 * and replacing stored rows. Thread-safe. Only {@link #scan} blocks and, in a proxy, polls and {@link #rewrite}.
 */
public interface EncryptionService {

    /** Returns the state that this member has applied. Its version is 0 if encryption was never on. */
    EncryptionState state();

    /** Registers a listener for each new encryption state. It may be called on any thread, and must not block. */
    void listen(Consumer<EncryptionState> listener);

    /** Replicates a state change. Fails with ENCRYPTION_CHANGED if the change is based on an outdated state. */
    void change(EncryptionChange change, ResponseCallback<EncryptionState> callback);

    /** Replicates one step of the running re-encryption. Fails with ENCRYPTION_CHANGED unless it is the next step. */
    void rewrite(RewriteRows step, ResponseCallback<EncryptionState> callback);

    /**
     * Reads stored rows in revision order, without tombstones. A proxy reads current, rewritable rows in key order.
     *
     * @param from the cursor that the previous call returned; empty for the first row
     * @param rowsMax the maximum number of rows to examine
     * @return the cursor to continue from; a revision key beyond {@code endRevision} if no rows remain
     * @throws IOException if the rows cannot be read
     */
    byte[] scan(byte[] from, long endRevision, int rowsMax, RowVisitor visitor) throws IOException;

    /** Sets the decryptor that a member applies to each stored row before hashing it. A proxy ignores it. */
    void plainRows(RowDecryptor plainRows);

    /** Whether members erase replaced plaintext and keys from their files, and report that to {@link #ask}. */
    default boolean purges() {
        return false;
    }

    /** Whether this member is the Raft leader, or this proxy leads the proxies, as far as it knows. */
    boolean isLeader();

    /**
     * Whether encryption starts without waiting for all members to be configured for it. If so, puts under the
     * configured prefixes fail until a keyring exists. If not, members write plaintext until their settings agree.
     */
    default boolean encryptsAtOnce() {
        return true;
    }

    /** Whether every client's requests pass an encryption layer. A proxy's etcd may have other clients. */
    default boolean seesAllClients() {
        return true;
    }

    /**
     * Sets the supplier of this member's keys and settings for responses to {@link #ask}. The store adds its own
     * fields. The supplier must not block.
     */
    void describe(Supplier<PeerEncryptionResponse> own);

    /**
     * Collects the encryption status of every member, including this one. A member that is unreachable or
     * starting has a null response. A proxy blocks to read the statuses, and throws if that fails.
     *
     * @param done called once with the statuses, on any thread; must not block
     */
    void ask(Consumer<List<MemberResponse>> done);

    /** Like {@link #ask}, and passes the trial to the other members. Their results appear in later responses. */
    default void askToTry(KeyringTrial trial, Consumer<List<MemberResponse>> done) {
        ask(done);
    }

    /** Sets the receiver of other members' trials. It may get one many times, on any thread, and must not block. */
    default void onTrial(Consumer<KeyringTrial> receiver) {}

    /**
     * One member's result in a poll of the encryption status.
     *
     * @param self whether this is the member that polled
     * @param response null if the member is unreachable or still starting
     */
    record MemberResponse(
            ClusterMember member, boolean self, @Nullable PeerEncryptionResponse response) {

        /** Returns the member's name, or its hexadecimal id if it has no name yet. */
        public String name() {
            return member.name().isEmpty() ? Long.toHexString(member.id()) : member.name();
        }
    }

    interface RowVisitor {

        /**
         * Visits one row. Neither array may be modified.
         *
         * @param rowKey the row's revision key in the key table
         * @param row an encoded {@code mvccpb.KeyValue}
         * @return whether to continue; this row counts as visited either way
         */
        boolean visit(byte[] rowKey, byte[] row);
    }
}
