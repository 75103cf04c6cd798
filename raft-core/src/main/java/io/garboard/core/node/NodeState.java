package io.garboard.core.node;

import io.garboard.core.raft.LeadershipMove;
import io.garboard.core.raft.MemberProgress;
import io.garboard.core.raft.Membership;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.RaftPosition;
import io.garboard.core.raft.Ready.SnapshotInstall;
import io.garboard.core.raft.RoleKind;
import io.garboard.core.raft.VoteRefusal;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the loops tell each other and all other threads. Each field has one writer, named in its comment; any thread may
 * read.
 *
 * <p>Invariant: {@code appliedIndex <= commitIndex} as seen by a reader that reads the applied index first.
 */
final class NodeState {

    private static final Logger LOG = LoggerFactory.getLogger(NodeState.class);

    static final long NEVER = Long.MAX_VALUE;

    // ---- written by the raft loop, most of it through Publisher ----

    /** When the leader was first heard of, by the node's clock; written before {@link #leadership}. */
    volatile long leaderElectedNanos;

    volatile Leadership leadership = Leadership.NONE;
    volatile RoleKind role = RoleKind.FOLLOWER;
    /** What consensus goes by. */
    volatile Membership membership = Membership.EMPTY;

    volatile long commitIndex;
    volatile long firstIndex;
    volatile long lastIndex;
    volatile RaftPosition position = RaftPosition.START;
    /** Of the last entry that is both committed and fsynced. */
    volatile long durableTerm;

    volatile long leaderChanges;
    /** The payload bytes given to the apply loop since start. */
    volatile long committedBytes;
    /** From which applied index on reads need not ask the raft loop; {@link #NEVER} if they must. */
    volatile long localReadIndex = NEVER;
    /** It gives out nothing until the apply loop has made room. */
    volatile boolean waitsForRoom;

    /** Proposals wait for earlier ones to be applied. */
    volatile boolean backlogged;

    /** The disk has lost entries that the other members have. */
    volatile boolean lacksEntries;

    volatile List<MemberProgress> progress = List.of();
    /** The snapshot to be installed next; it stays after that. */
    volatile @Nullable SnapshotInstall toInstall;
    /** When it ticked last, by the node's clock; written after {@link #pauses}. */
    volatile long tickedNanos;
    /** How often it had not ticked for a while by then, or had tried to hand over the leadership. */
    volatile long pauses;

    volatile boolean leadershipInDoubt;

    /** Nothing is applied any more although entries wait for it, see {@link ApplyProgress}. */
    volatile boolean applyStalled;

    /** As much waits for the WAL as may. */
    volatile boolean walFull;

    volatile boolean walStalled;

    /** A stall may keep it from applying what the others commit. */
    volatile boolean fallsBehind;

    /** A moving average of the fsyncs that ran off the raft loop, or the age of the current one if that is more. */
    volatile long fsyncNanos;

    final FsyncTimer fsyncs = new FsyncTimer();

    /** See {@link Availability}. */
    volatile String unavailability = "";

    final Map<LeadershipMove, Long> moves = new ConcurrentHashMap<>();

    volatile boolean raftLoopEnded;

    // ---- written by the apply loop ----

    volatile long appliedIndex;
    volatile long durableIndex;
    volatile long appliedBytes;
    /** Proposals of this member that reached the state machine. */
    volatile long completedProposals;
    /** As of an index not above {@link #appliedIndex}; written before it. */
    volatile @Nullable Membership appliedMembership;
    /** The last membership change that this process has applied; 0 before the first. */
    volatile long membershipIndex;
    /** The snapshot that was installed last. */
    volatile @Nullable SnapshotInstall installed;

    /** Nothing can be applied, and waiting alone does not help. */
    volatile boolean applyRefused;

    volatile boolean applyLoopEnded;

    // ---- written by the receiver of snapshots ----

    /** A snapshot is coming in or being built. */
    volatile boolean takesSnapshot;
    /** The WAL is to drop the entries up to this one as soon as it can. */
    volatile long purgeIndex;

    NodeState(long appliedIndex, long firstIndex, long lastIndex) {
        this.appliedIndex = appliedIndex;
        this.firstIndex = firstIndex;
        this.lastIndex = lastIndex;
    }

    long unappliedBytes() {
        return committedBytes - appliedBytes;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
    void addCommitted(long bytes) {
        committedBytes = committedBytes + bytes;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
    void addApplied(long bytes, long proposals) {
        appliedBytes = appliedBytes + bytes;
        completedProposals = completedProposals + proposals;
    }

    /**
     * Tells all other threads how the core and the log stand.
     *
     * <p>Confined to the raft loop. Invariant: before a message leaves, and before entries go to the apply loop, this
     * member no longer answers by what it was before. So {@link #publish} comes first, and within it what allows reads
     * without asking other members is taken back before a new leadership is told, and given after it.
     */
    static final class Publisher {

        private final NodeConfig config;
        private final NodeState state;
        private final RaftCore core;
        private final LongSupplier clock;
        private final Runnable leadershipChanged;
        private long lastLeaderId;

        /** @param leadershipChanged called when another leadership has been told */
        Publisher(NodeConfig config, NodeState state, RaftCore core, LongSupplier clock, Runnable leadershipChanged) {
            this.config = config;
            this.state = state;
            this.core = core;
            this.clock = clock;
            this.leadershipChanged = leadershipChanged;
            state.tickedNanos = clock.getAsLong();
            state.leaderElectedNanos = state.tickedNanos;
            state.membership = core.membership();
            // Other members ask before the loop has run once.
            state.lacksEntries = core.lacksEntries();
            state.position = core.position();
        }

        /** Tells what has changed. */
        void publish() {
            RaftPosition position = core.position();
            if (!position.equals(state.position)) {
                state.position = position;
            }
            if (state.commitIndex != core.commitIndex()) {
                state.commitIndex = core.commitIndex();
            }
            for (LeadershipMove move = core.takeMove(); move != null; move = core.takeMove()) {
                state.moves.merge(move, 1L, Long::sum);
                LOG.info("leadership moves: reason={} term={}: {}", move.label(), core.term(), move.text());
            }
            for (VoteRefusal vote = core.takeRefusal(); vote != null; vote = core.takeRefusal()) {
                LOG.info(
                        "{} refused: candidate={} term={}: {}",
                        vote.preVote() ? "pre-vote" : "vote",
                        Long.toHexString(vote.candidateId()),
                        vote.term(),
                        vote.reason().text());
            }
            if (state.lacksEntries != core.lacksEntries()) {
                publishLack(core.lacksEntries());
            }
            if (state.leadershipInDoubt != core.isLeadershipInDoubt()) {
                publishDoubt(core.isLeadershipInDoubt());
            }
            Leadership known = state.leadership;
            if (known.term() != core.term() || known.leaderId() != core.leaderId() || state.role != core.role()) {
                publishLeadership(known);
            }
            boolean local = core.mayReadLocally();
            if (local != (state.localReadIndex != NEVER)) {
                state.localReadIndex = local ? core.commitIndex() : NEVER;
            }
        }

        /** Before the successor hears of it; its end is told when it counts already. */
        @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
        private void publishDoubt(boolean underWay) {
            if (!underWay) {
                state.pauses++;
            }
            state.leadershipInDoubt = underWay;
        }

        private void publishLack(boolean lacksEntries) {
            state.lacksEntries = lacksEntries;
            if (lacksEntries) {
                LOG.error(
                        "the disk has lost entries that this member had acknowledged, check it: lastIndex={}"
                                + " missing up to {}; committed entries will be fetched from the other members, and"
                                + " until then this member leads only if enough of them lack those entries too",
                        core.lastIndex(),
                        core.hardState().missing().index());
            } else {
                LOG.info("recovered from the loss of WAL entries: lastIndex={}", core.lastIndex());
            }
        }

        @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
        private void publishLeadership(Leadership before) {
            // A leader of a later term first has to find out what its state must hold before it may answer by itself.
            state.localReadIndex = NEVER;
            long leaderId = core.leaderId();
            if (leaderId != 0 && leaderId != lastLeaderId) {
                state.leaderChanges++;
                lastLeaderId = leaderId;
            }
            if (leaderId != 0 && leaderId != before.leaderId()) {
                state.leaderElectedNanos = clock.getAsLong();
            }
            state.role = core.role();
            state.leadership = new Leadership(core.term(), leaderId, leaderId == config.memberId());
            state.progress = core.progress();
            leadershipChanged.run();
        }

        /** Before a tick: a pause is counted before the tick is told, so that a reader sees both or neither. */
        @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
        void ticking(long nowNanos) {
            if (config.isPause(nowNanos - state.tickedNanos)) {
                state.pauses++;
            }
            state.tickedNanos = nowNanos;
        }
    }
}
