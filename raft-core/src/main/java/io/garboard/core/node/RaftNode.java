package io.garboard.core.node;

import io.garboard.core.disk.WalFsyncs;
import io.garboard.core.error.EtcdError;
import io.garboard.core.node.Node.ReadIndexCallback;
import io.garboard.core.node.Node.TransferCallback;
import io.garboard.core.raft.LeadershipMove;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.Message.ProposalDropped;
import io.garboard.core.raft.Message.ProposeRequest;
import io.garboard.core.raft.RaftConfig;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.RaftPosition;
import io.garboard.core.task.Worker;
import io.garboard.core.wal.WalOptions;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node whose raft loop and apply loop run by themselves. Puts the parts together, and is their side towards all other
 * threads: it leaves for a loop what it is asked for, and wakes that.
 */
public final class RaftNode implements Node {

    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

    private final NodeConfig config;
    private final NodeEnvironment environment;
    private final WriteAheadLog log;
    private final Worker logFiles;
    private final boolean logRepaired;
    private final long foundingTerm;
    private final NodeState state;
    private final ApplyLoop applyLoop;
    private final RaftLoop raftLoop;
    private final AtomicBoolean closed = new AtomicBoolean();

    private RaftNode(
            NodeConfig config,
            NodeEnvironment environment,
            WriteAheadLog log,
            Worker logFiles,
            StateMachine stateMachine,
            long appliedIndex,
            boolean logRepaired) {
        this.config = config;
        this.logRepaired = logRepaired;
        this.environment = environment;
        this.log = log;
        this.logFiles = logFiles;
        this.foundingTerm = NodeLog.foundingTerm(log);
        this.state = new NodeState(appliedIndex, log.firstIndex(), log.lastIndex());
        RaftCore core = new RaftCore(
                RaftConfig.of(config.memberId(), config.electionTicks(), config.preVote()),
                environment.random(),
                log,
                log.hardState(),
                stateMachine.membership(),
                appliedIndex);
        this.applyLoop = new ApplyLoop(environment, state, stateMachine, this::wakeRaftLoop);
        this.raftLoop = new RaftLoop(config, environment, state, core, log, applyLoop);
    }

    private void wakeRaftLoop() {
        raftLoop.wake();
    }

    /** Opens a node and sets it going: {@link RaftNode#start}, unless a simulation steps it. */
    @FunctionalInterface
    public interface Starter {

        /** As {@link RaftNode#start}. */
        RaftNode start(
                NodeConfig config,
                NodeEnvironment environment,
                Path logDirectory,
                WalOptions logOptions,
                StateMachine stateMachine,
                List<byte[]> founding)
                throws IOException;
    }

    /**
     * Opens the log and sets the loops going.
     *
     * @param founding the payloads of the {@code CONFIG} entries that a new cluster begins with, the same on each of its
     *     founding members; not looked at once there is a log
     * @throws io.garboard.core.wal.WalCorruptException if the log is damaged
     * @throws IOException if the log cannot be opened, is another member's, or does not go with the state
     */
    public static RaftNode start(
            NodeConfig config,
            NodeEnvironment environment,
            Path logDirectory,
            WalOptions logOptions,
            StateMachine stateMachine,
            List<byte[]> founding)
            throws IOException {
        RaftNode node = open(config, environment, logDirectory, logOptions, stateMachine, founding);
        node.applyLoop.start();
        node.raftLoop.start();
        return node;
    }

    /** As {@link #start}, but nothing runs yet: the simulation steps the loops itself, in its one thread. */
    static RaftNode open(
            NodeConfig config,
            NodeEnvironment environment,
            Path logDirectory,
            WalOptions logOptions,
            StateMachine stateMachine,
            List<byte[]> founding)
            throws IOException {
        Worker logFiles = environment.threads().background("wal-files", Integer.MAX_VALUE);
        WriteAheadLog log = null;
        try {
            long applied = stateMachine.applied().index();
            NodeLog opened =
                    NodeLog.open(config, environment, logDirectory, logOptions, logFiles, founding, stateMachine);
            log = opened.log();
            RaftNode node =
                    new RaftNode(config, environment, log, logFiles, stateMachine, applied, opened.wasDamaged());
            LOG.info(
                    "WAL opened: firstIndex={} lastIndex={} commitIndex={} appliedIndex={} term={}",
                    log.firstIndex(),
                    log.lastIndex(),
                    log.hardState().commitIndex(),
                    applied,
                    log.hardState().term());
            return node;
        } catch (IOException | RuntimeException e) {
            if (log != null) {
                log.close();
            }
            logFiles.close(Long.MAX_VALUE);
            throw e;
        }
    }

    // ---- any thread ----

    @Override
    public void propose(Proposal proposal) {
        if (raftLoop.proposer.offer(proposal)) {
            raftLoop.wake();
        }
    }

    @Override
    public void proposeMembership(Proposal change) {
        if (raftLoop.proposer.offerChange(change)) {
            raftLoop.wake();
        }
    }

    @Override
    public void readIndex(ReadIndexCallback callback) {
        if (closed.get()) {
            callback.fail(EtcdError.STOPPED);
            return;
        }
        if (state.appliedIndex >= state.localReadIndex) {
            callback.readable();
            return;
        }
        EtcdError refusal = state.applyStalled ? EtcdError.TIMEOUT_APPLY_TOO_SLOW : raftLoop.reads.offer(callback);
        if (refusal == null) {
            raftLoop.wake();
        } else {
            callback.fail(refusal);
        }
    }

    @Override
    public void transferLeadership(long toMemberId, TransferCallback callback) {
        raftLoop.transfers.request(toMemberId, callback);
        raftLoop.wake();
    }

    /** Transfers the leadership as a stop would, but goes on serving. Completes whatever the outcome. */
    public CompletableFuture<Void> handOver() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        transferLeadership(TransferRequests.MOST_ADVANCED, new TransferCallback() {
            @Override
            public void transferred() {
                done.complete(null);
            }

            @Override
            public void fail(EtcdError error) {
                done.complete(null);
            }
        });
        return done;
    }

    /** Offers the leadership to a voter that reaches more members. The core may decline. */
    public void preferLeader(long memberId) {
        raftLoop.transfers.prefer(memberId);
        raftLoop.wake();
    }

    /** Steps down in favour of a voter, although that lacks entries which are not committed. The core may decline. */
    public void resignTo(long memberId) {
        raftLoop.transfers.resignTo(memberId);
        raftLoop.wake();
    }

    /** How many of this member's proposals have reached the state machine. */
    public long appliedProposals() {
        return state.completedProposals;
    }

    public @Nullable EtcdError lastProposalError() {
        return raftLoop.proposer.lastError;
    }

    /** Asks the WAL to drop the applied entries up to this one. To be repeated until the first index is beyond it. */
    public void purgeWal(long index) {
        state.purgeIndex = index;
        applyLoop.wake();
    }

    /** The term and the log end, as of the last message that left. */
    public RaftPosition position() {
        return state.position;
    }

    /** Whether the log has, or has had, an entry from an elected leader. */
    public boolean hasHistory() {
        return state.position.logEnd().term() > foundingTerm;
    }

    /** Whether such an entry is committed and fsynced, so that {@link #hasHistory} holds after any crash. */
    public boolean hasDurableHistory() {
        return state.durableTerm > foundingTerm;
    }

    /** See {@link RaftCore#excludeSuccessors}. */
    public void excludeSuccessors(List<Long> memberIds) {
        raftLoop.transfers.exclude(memberIds);
    }

    /** A member's connection closed and a new one was refused. */
    public void exited(long memberId) {
        raftLoop.exited(memberId);
    }

    /** Why another member should serve this one's clients; empty if there is no reason, or no other voter. */
    public String unavailability() {
        return state.unavailability;
    }

    /** Whether a stall may keep this member from applying what the others commit. */
    public boolean fallsBehind() {
        return state.fallsBehind;
    }

    /** Whether a WAL fsync has been running for an election timeout. */
    public boolean isWalStalled() {
        return state.walStalled;
    }

    /** The same, also for a sole voter, whose Raft loop waits for the fsync. */
    public boolean hasHungFsync() {
        return state.walStalled || fsyncs().runningNanos() >= config.electionTicks() * config.tickNanos();
    }

    public WalFsyncs fsyncs() {
        return state.fsyncs.read(environment.clock().getAsLong());
    }

    /** How long WAL fsyncs have recently taken; 0 for a sole voter. */
    public long fsyncMillis() {
        return TimeUnit.NANOSECONDS.toMillis(state.fsyncNanos);
    }

    /** How many moves of the leadership this member has reported for a reason. */
    public long moves(LeadershipMove reason) {
        return state.moves.getOrDefault(reason, 0L);
    }

    /** What was sent to a member last may be lost: a leader finds out anew what it has. */
    public void unreachable(long memberId) {
        raftLoop.unreachable(memberId);
    }

    /** How a snapshot went that {@link SnapshotSender#send} was asked for. Any thread. */
    public void snapshotSent(long memberId, boolean delivered) {
        raftLoop.snapshots.sent(memberId, delivered);
        raftLoop.wake();
    }

    /** Whether a snapshot is coming in or being built: the leader is told so when it asks. Any thread. */
    public void takesSnapshot(boolean on) {
        state.takesSnapshot = on;
    }

    /** Takes a message from another member. */
    public void receive(Message message) {
        raftLoop.receive(message);
    }

    /** A message was not sent and never will be: its receiver has not seen it. Any thread. */
    public void notSent(Message message) {
        if (message instanceof ProposeRequest request) {
            receive(new ProposalDropped(request.to(), request.from(), request.term(), request.sequence()));
        }
    }

    @Override
    public NodeStatus status() {
        Leadership leadership = state.leadership;
        long applied = state.appliedIndex;
        return new NodeStatus(
                config.memberId(),
                state.role,
                state.membership.isLearner(config.memberId()),
                leadership.term(),
                leadership.leaderId(),
                state.commitIndex,
                applied,
                state.firstIndex,
                state.lastIndex,
                raftLoop.proposer.pendingCount(),
                raftLoop.proposer.failedCount(),
                state.leaderChanges,
                log.bytesWritten(),
                state.applyStalled,
                state.lacksEntries,
                logRepaired,
                state.progress);
    }

    @Override
    public Leadership leadership() {
        return state.leadership;
    }

    @Override
    public long pauses() {
        // In this order: the loop counts a pause before it says that it has ticked.
        long sinceNanos = environment.clock().getAsLong() - state.tickedNanos;
        return config.isPause(sinceNanos) || state.leadershipInDoubt ? -1 : state.pauses;
    }

    @Override
    public EtcdError timeoutCause(long waitedNanos) {
        return raftLoop.timeoutCause.of(waitedNanos, environment.clock().getAsLong());
    }

    @Override
    public long appliedIndex() {
        return state.appliedIndex;
    }

    RaftLoop raftLoop() {
        return raftLoop;
    }

    ApplyLoop applyLoop() {
        return applyLoop;
    }

    WriteAheadLog log() {
        return log;
    }

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        raftLoop.close();
        applyLoop.close();
        try {
            log.close();
        } catch (IOException e) {
            environment.faultHandler().halt("the WAL failed: " + e.getMessage(), e);
        }
        logFiles.close(Long.MAX_VALUE);
    }
}
