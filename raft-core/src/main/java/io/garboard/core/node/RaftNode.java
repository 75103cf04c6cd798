package io.garboard.core.node;

import io.garboard.core.disk.WalFsyncs;
import io.garboard.core.error.EtcdError;
import io.garboard.core.node.Node.ReadIndexCallback;
import io.garboard.core.node.Node.TransferCallback;
import io.garboard.core.raft.LeadershipMove;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.Message.ProposalDropped;
import io.garboard.core.raft.Message.ProposeRequest;
import io.garboard.core.raft.RaftConfig;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.RaftPosition;
import io.garboard.core.task.Worker;
import io.garboard.core.wal.SegmentCheck;
import io.garboard.core.wal.WalOptions;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Node} implementation, which owns the WAL, the Raft loop and the apply loop. It is their thread-safe
 * facade: a call queues a request for a loop, and wakes that loop.
 */
public final class RaftNode implements Node {

    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

    private final NodeConfig config;
    private final NodeEnvironment environment;
    private final WriteAheadLog log;
    private final Worker logFiles;
    private final boolean logRepaired;
    private final long bootstrapTerm;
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
        this.bootstrapTerm = NodeLog.bootstrapTerm(log);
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

    /** Opens and starts a node. Production uses {@link RaftNode#start}; a simulation steps the loops itself. */
    @FunctionalInterface
    public interface Starter {

        RaftNode start(
                NodeConfig config,
                NodeEnvironment environment,
                Path logDirectory,
                WalOptions logOptions,
                StateMachine stateMachine,
                List<byte[]> bootstrapEntries)
                throws IOException;

        /** Returns the options with which {@link #start} opens the WAL, if it is given these. */
        default WalOptions effective(WalOptions logOptions) {
            return logOptions;
        }
    }

    /**
     * Opens the WAL and starts the Raft and apply loops.
     *
     * @param bootstrapEntries the payloads of the {@code CONFIG} entries that a new cluster begins with, identical on
     *     all initial members; ignored unless the WAL is new
     * @throws io.garboard.core.wal.WalCorruptException if the WAL has lost entries that no other voter can supply
     * @throws IOException if the WAL cannot be opened or repaired, or does not match this member or its state machine
     */
    public static RaftNode start(
            NodeConfig config,
            NodeEnvironment environment,
            Path logDirectory,
            WalOptions logOptions,
            StateMachine stateMachine,
            List<byte[]> bootstrapEntries)
            throws IOException {
        RaftNode node = open(config, environment, logDirectory, logOptions, stateMachine, bootstrapEntries);
        node.applyLoop.start();
        node.raftLoop.start();
        return node;
    }

    /** Opens a node without starting its loops, so that a simulation can step them on its own thread. */
    static RaftNode open(
            NodeConfig config,
            NodeEnvironment environment,
            Path logDirectory,
            WalOptions logOptions,
            StateMachine stateMachine,
            List<byte[]> bootstrapEntries)
            throws IOException {
        Worker logFiles = environment.threads().background("wal-files", Integer.MAX_VALUE);
        WriteAheadLog log = null;
        try {
            NodeLog opened = NodeLog.open(
                    config, environment, logDirectory, logOptions, logFiles, bootstrapEntries, stateMachine);
            log = opened.log();
            long applied = stateMachine.applied().index();
            RaftNode node =
                    new RaftNode(config, environment, log, logFiles, stateMachine, applied, opened.wasRepaired());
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

    // Thread-safe methods.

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

    /** Begins a shutdown: transfers the leadership, but keeps serving. The future completes even if that fails. */
    public CompletableFuture<Void> handOver() {
        raftLoop.witness.stopping();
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

    /** Promises the leader of two voters not to go on alone. Passes the promise once it is durable, or null. */
    public void promise(Consumer<@Nullable LogPosition> done) {
        raftLoop.witness.promise(done);
    }

    /** Takes the other voter's promise not to go on alone. */
    public void promised(long memberId, LogPosition upTo, long lastRecord) {
        raftLoop.witness.promised(memberId, upTo, lastRecord);
    }

    /** Whether this one of two voters needs neither the other nor its witness's store to go on alone. */
    public boolean isWarranted() {
        return raftLoop.witness.isWarranted();
    }

    /** Offers leadership to a voter that can reach more members. The Raft core may ignore the request. */
    public void preferLeader(long memberId) {
        raftLoop.transfers.prefer(memberId);
        raftLoop.wake();
    }

    /** Steps down in favour of a voter, even if it lacks uncommitted entries. The core may ignore the request. */
    public void resignTo(long memberId) {
        raftLoop.transfers.resignTo(memberId);
        raftLoop.wake();
    }

    /** Returns how many of this member's committed proposals were applied, or failed because applying stalled. */
    public long appliedProposals() {
        return state.completedProposals;
    }

    public @Nullable EtcdError lastProposalError() {
        return raftLoop.proposer.lastError;
    }

    /** Asks the WAL to drop the applied entries up to {@code index}. Repeat until its first index is higher. */
    public void purgeWal(long index) {
        state.purgeIndex = index;
        applyLoop.wake();
    }

    /** Returns the term and last log position, at least as recent as any message that this member has sent. */
    public RaftPosition position() {
        return state.position;
    }

    /** Whether the log has, or has had, an entry from an elected leader. */
    public boolean hasLeaderEntry() {
        return state.position.logEnd().term() > bootstrapTerm;
    }

    /** Returns whether an elected leader's entry is committed and fsynced, so {@link #hasLeaderEntry} survives a crash. */
    public boolean hasDurableLeaderEntry() {
        return state.durableTerm > bootstrapTerm;
    }

    /** Sets the voters that this leader must not choose as its successor when its own disk is slow. */
    public void excludeSuccessors(List<Long> memberIds) {
        raftLoop.transfers.exclude(memberIds);
    }

    /** Reports that a peer's process seems to have exited: its connection closed, and a new one was refused. */
    public void reportPeerExited(long memberId) {
        raftLoop.peerExited(memberId);
    }

    /** See {@link RaftCore#holdElections}. Takes effect by the next tick. */
    public void holdElections(boolean on) {
        state.holdsElections = on;
    }

    /** See {@link RaftCore#requireOfCandidates}. Takes effect by the next tick. */
    public void requireOfCandidates(LogPosition committed) {
        state.requiredOfCandidates = committed;
    }

    /** See {@link RaftCore#committed}. */
    public LogPosition committed() {
        return state.committed;
    }

    /** Returns why clients should use another member; empty if there is no reason, or the cluster has one voter. */
    public String unavailability() {
        return state.unavailability;
    }

    /** Returns whether a WAL or apply stall may keep this member from applying entries that the others commit. */
    public boolean fallsBehind() {
        return state.fallsBehind;
    }

    /** Returns whether a WAL fsync has been running for an election timeout. Always false for a sole voter. */
    public boolean isWalStalled() {
        return state.walStalled;
    }

    /**
     * Returns whether a WAL fsync has been running for an election timeout. Unlike {@link #isWalStalled}, this also
     * works for a sole voter, whose Raft loop blocks in the fsync.
     */
    public boolean hasHungFsync() {
        return state.walStalled || fsyncs().runningNanos() >= config.electionTicks() * config.tickNanos();
    }

    public WalFsyncs fsyncs() {
        return state.fsyncs.read(environment.clock().getAsLong());
    }

    /** Returns how long WAL fsyncs have recently taken. Those of a sole voter are not measured. */
    public long fsyncMillis() {
        return TimeUnit.NANOSECONDS.toMillis(state.fsyncNanos);
    }

    /** Returns how many leadership changes this member has recorded with the given reason. */
    public long leadershipMoves(LeadershipMove reason) {
        return state.moves.getOrDefault(reason, 0L);
    }

    /** Reports that recent messages to a member may be lost, so that the leader probes its log position again. */
    public void reportUnreachable(long memberId) {
        raftLoop.unreachable(memberId);
    }

    /** Reports the outcome of a {@link SnapshotSender#send} call. Thread-safe. */
    public void snapshotSent(long memberId, boolean delivered) {
        raftLoop.snapshots.sent(memberId, delivered);
        raftLoop.wake();
    }

    /** Sets whether a snapshot is being received or built, which this member reports to its leader. Thread-safe. */
    public void setReceivingSnapshot(boolean on) {
        state.receivingSnapshot = on;
    }

    /** Queues a message from another member for the Raft loop. */
    public void receive(Message message) {
        raftLoop.receive(message);
    }

    /** Reports that a message will never be sent, so that a forwarded proposal can be retried. Thread-safe. */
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
    public boolean hasFreshLeader() {
        return state.hasFreshLeader;
    }

    @Override
    public long pauses() {
        // Read the tick time before the count: the Raft loop counts a pause before it publishes the tick time.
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

    public SegmentCheck newSegmentCheck() {
        return log.newSegmentCheck();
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
