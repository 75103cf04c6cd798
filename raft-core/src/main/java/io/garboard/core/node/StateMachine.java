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
 * What the log drives. Deterministic: equal entries lead to equal state on every member.
 *
 * <p>{@link #applied} and {@link #membership} are first called by the thread that starts the node, before the loops
 * run; everything after that is called on the apply loop only.
 */
public interface StateMachine {

    /**
     * The last entry whose effects are in the state as it was opened, which a crash of the machine cannot undo; {@link
     * LogPosition#START} if none. The log is replayed from the next one on. Called at start.
     */
    LogPosition applied();

    /**
     * The snapshot whose state this was opened with, if a crash may have kept the log from learning of it: then, and only
     * then, the state may be ahead of the log. Called once, at start.
     */
    default @Nullable LogPosition snapshotAheadOfLog() {
        return null;
    }

    /**
     * Whether it is known apart from this state that another voter has the data too, so that what is damaged here may be
     * dropped. At start.
     */
    default boolean isReplaceable() {
        return false;
    }

    /** Whether this state replaces a corrupt one, and may not have caught up with it. At start. */
    default boolean isRebuilding() {
        return false;
    }

    /** A repair is about to drop entries from the WAL: keeps a copy for the operator. At start. */
    default void keepWal() throws IOException {}

    /**
     * The state is ahead of the WAL, and no other voter has the rest. Verifies the state, and keeps a copy of the WAL. At start.
     *
     * @return false if it cannot do so, in which case the WAL must not be replaced
     */
    default boolean prepareToOutrunWal() throws IOException {
        return false;
    }

    /**
     * The members as of the last applied entry; {@link Membership#EMPTY} before the first. Called at start, and after each
     * batch with an {@link EntryType#CONFIG} entry: what it returns then is what consensus goes by from there on.
     */
    Membership membership();

    /**
     * Applies the first of the entries, as many as there is room for: ascending, without gaps, each exactly once since
     * {@link #applied}. The attachments' proposals are completed before this returns. It must not wait for room: it is
     * called again with the rest, after a millisecond if nothing was applied. {@link EntryType#NORMAL} entries without
     * payload occur and count towards the applied index.
     *
     * <p>Anything thrown halts the member.
     *
     * @return how many were applied
     */
    int apply(List<CommittedEntry> batch);

    /** Whether there is no room because what the state is kept in has refused to take more, rather than being slow. */
    default boolean isRefused() {
        return false;
    }

    /**
     * Everything that was in the log when the node started has been applied. Called once, on the apply loop, unless there
     * was nothing.
     */
    default void replayed() {}

    /**
     * Up to which entry a crash of the machine cannot lose the effects any more: the log may drop what is below. Cheap:
     * called after every batch.
     */
    long durableIndex();

    /**
     * This member's WAL has fsynced the committed entries up to this one. Later ones may be applied, but their effects must not
     * reach the disk: a crash would leave the state ahead of the WAL. Called on the raft loop.
     */
    default void walDurable(long index) {}

    /**
     * Does a bounded piece of work that is not in the log: a step of a compaction, handing rows to the engine. Called
     * after every batch and whenever the time it asked for has passed, never while a batch is applied. Entries wait
     * meanwhile, so a piece is about a millisecond.
     *
     * <p>Anything thrown halts the member.
     *
     * @return after how many nanoseconds to call it again even if nothing is applied; 0 if there is more to do now
     */
    default long maintain() {
        return Long.MAX_VALUE;
    }

    /**
     * Takes the place of everything so far: the state becomes the snapshot's that was announced with a
     * {@code Message.SnapshotReady} of this index and term. From then on {@link #applied} is that, and the
     * entry after it is the next to be applied. Called on the apply loop, between batches; the log is reset after it has
     * returned, and a crash at any point is put in order at the next start.
     *
     * <p>Anything thrown halts the member.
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

        /**
         * The change, in an entry of type {@link EntryType#CONFIG}: what was proposed, or what the cluster was founded
         * with.
         */
        public byte[] change() {
            return ProposalGroup.changeIn(entry.data());
        }

        /**
         * Visits the commands of an entry of type {@link EntryType#NORMAL} in their order; there may be none.
         *
         * @throws IllegalArgumentException if the data is not whole
         */
        public void forEachCommand(CommandVisitor visitor) {
            ProposalGroup.forEachCommand(entry.data(), visitor);
        }

        /** Takes one command out of an entry. */
        @FunctionalInterface
        public interface CommandVisitor {
            /** The command is {@code length} bytes of {@code data} from {@code offset} on, which must not be changed. */
            void visit(byte[] data, int offset, int length);
        }

        /** A random number that the proposing process drew at its start; 0 in an entry without commands. */
        public long nonce() {
            return ProposalGroup.incarnationIn(entry.data());
        }

        /** How much the entry carries. */
        public int sizeBytes() {
            return entry.sizeBytes();
        }

        /**
         * The proposals that this entry was made of, in the same order, if they were made on this member, led by it or
         * not, and still wait: the entry need not be parsed then. In an entry of type {@link EntryType#CONFIG} it is
         * one. The state machine completes each of them.
         */
        public @Nullable List<Proposal> attachment() {
            return attachment;
        }

        /**
         * Nobody waits for it any more: ends its proposals, whose outcome they will not hear of. Returns how many those
         * were.
         */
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
