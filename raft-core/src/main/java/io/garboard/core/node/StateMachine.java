package io.garboard.core.node;

import io.garboard.core.error.EtcdError;
import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.Membership;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine. It must be deterministic: equal entries lead to equal state on every member.
 *
 * <p>Calls at startup come from the thread that starts the node, before the loops run. All later calls come from the
 * apply loop, except {@link #walDurable}.
 */
public interface StateMachine {

    /**
     * Returns the position of the last entry that is durably applied in the opened state, or {@link LogPosition#START}
     * if there is none. WAL replay begins with the next entry. Called at startup.
     */
    LogPosition applied();

    /**
     * Returns the position of the installed snapshot if a crash may have prevented the WAL from being reset to it,
     * otherwise null. Only in that case is it normal for the state to be ahead of the WAL. Called at startup.
     */
    default @Nullable LogPosition snapshotAheadOfLog() {
        return null;
    }

    /**
     * Returns whether another voter is known to have the data, so that corrupt local data may be discarded. The result
     * does not depend on this state's own member list. Called at startup.
     */
    default boolean isReplaceable() {
        return false;
    }

    /** Returns whether this state is being rebuilt after corruption, and may be incomplete. Called at startup. */
    default boolean isRebuilding() {
        return false;
    }

    /** Saves a copy of the WAL for the operator, before a repair drops entries from it. Called at startup. */
    default void keepWalCopy() throws IOException {}

    /**
     * Verifies the state and saves a copy of the WAL. Called at startup if the state is ahead of the WAL, and there is
     * no other voter to recover from.
     *
     * @return false if that is not possible, in which case the WAL must not be replaced
     */
    default boolean prepareToOutrunWal() throws IOException {
        return false;
    }

    /** Returns whether a start that may have lost writes must call {@link #bumpRevision}. */
    default boolean bumpsRevision() {
        return false;
    }

    /** Moves the revision beyond any that clients have seen. Called at startup, once the whole WAL is applied. */
    default void bumpRevision() throws IOException {}

    /** Makes the whole state durable, which also makes room for {@link #apply}. Called at startup. */
    default void sync() throws IOException {}

    /**
     * Returns the membership as of the last applied entry, or {@link Membership#EMPTY} before the first. Called at
     * startup, after a snapshot, and after each batch with an {@link EntryType#CONFIG} entry. Raft adopts the result.
     */
    Membership membership();

    /**
     * Applies as many of the leading entries as there is room for, and completes their attached proposals. Entries
     * arrive in order, without gaps, starting after {@link #applied}, and each is applied once. Must not wait for room:
     * the rest is passed again, after a millisecond if nothing was applied. Empty {@link EntryType#NORMAL} entries also
     * advance the applied index. Any exception halts the member.
     *
     * @return the number of entries applied
     */
    int apply(List<CommittedEntry> batch);

    /** Returns whether {@link #apply} has no room because the backend refuses writes, rather than being slow. */
    default boolean isRefused() {
        return false;
    }

    /** Called once, on the apply loop, when the startup replay of the WAL ends. Skipped if nothing was replayed. */
    default void replayed() {}

    /**
     * Returns the index of the last entry whose effects survive a machine crash. The WAL may drop earlier entries.
     * Called after every batch, so it must be cheap.
     */
    long durableIndex();

    /**
     * Reports that the WAL has fsynced the committed entries up to {@code index}. Later entries may be applied, but
     * their effects must not reach the disk, or a crash would leave the state ahead of the WAL. Called on the Raft
     * loop.
     */
    default void walDurable(long index) {}

    /**
     * Does a bounded piece of housekeeping, such as a compaction step or handing rows to the backend. Called after
     * every batch and when the requested delay has passed, never during a batch. Entries wait meanwhile, so a call
     * should take about a millisecond. Any exception halts the member.
     *
     * @return the nanoseconds until the next call is due even if nothing is applied; 0 if there is more to do now
     */
    default long maintain() {
        return Long.MAX_VALUE;
    }

    /**
     * Replaces the whole state with the snapshot that a {@code Message.SnapshotReady} announced with this index and
     * term. Applying continues with the entry after that position. Called on the apply loop, between batches. The WAL
     * is reset after this returns, and the next startup recovers from a crash at any point. Any exception halts the
     * member.
     */
    default void install(long index, long term) {
        throw new UnsupportedOperationException("this state takes no snapshot");
    }

    /** An entry that a majority has on disk. */
    final class CommittedEntry {

        private final Entry entry;
        private @Nullable List<Proposal> attachment;

        CommittedEntry(Entry entry, @Nullable List<Proposal> attachment) {
            this.entry = entry;
            this.attachment = attachment;
        }

        public long index() {
            return entry.index();
        }

        public long term() {
            return entry.term();
        }

        public EntryType type() {
            return entry.type();
        }

        /** Returns the encoded membership change of an {@link EntryType#CONFIG} entry. */
        public byte[] change() {
            return ProposalGroup.changeIn(entry.data());
        }

        /**
         * Visits the commands of an {@link EntryType#NORMAL} entry in order; there may be none.
         *
         * @throws IllegalArgumentException if the data is truncated or has an unknown format
         */
        public void forEachCommand(CommandVisitor visitor) {
            ProposalGroup.forEachCommand(entry.data(), visitor);
        }

        @FunctionalInterface
        public interface CommandVisitor {
            /** Receives one encoded command as a slice of {@code data}, which must not be modified. */
            void visit(byte[] data, int offset, int length);
        }

        /** Returns the random number that the proposing process drew at startup; 0 if there is no proposer. */
        public long nonce() {
            return ProposalGroup.incarnationIn(entry.data());
        }

        public int sizeBytes() {
            return entry.sizeBytes();
        }

        /**
         * Returns this entry's proposals, in order, if they were made on this member (leader or not) and are still
         * waiting; otherwise null. They spare the state machine from parsing the entry, and it must complete each of
         * them. An {@link EntryType#CONFIG} entry has at most one.
         */
        public @Nullable List<Proposal> attachment() {
            return attachment;
        }

        /** Fails and detaches the entry's waiting proposals, and returns how many there were. */
        int abandon(EtcdError error) {
            List<Proposal> abandoned = attachment;
            attachment = null;
            if (abandoned == null) {
                return 0;
            }
            abandoned.forEach(proposal -> proposal.fail(error));
            return abandoned.size();
        }

        @Override
        public String toString() {
            return entry + (attachment == null ? "" : " +" + attachment.size());
        }
    }
}
