package io.garboard.core.node;

import io.garboard.core.node.StateMachine.CommittedEntry;
import io.garboard.core.raft.Entry;
import io.garboard.core.raft.InvariantViolation;
import io.garboard.core.raft.Membership;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.Ready;
import io.garboard.core.task.HeapShare;
import io.garboard.core.task.Loop;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Drives the core: gives it what has come in, writes down what it wants written, sends what it wants sent and gives what is
 * committed to the apply loop.
 *
 * <p>Its steps never overlap, and nothing else may use it but for what is marked. What is thrown halts the member, and ends this loop.
 */
final class RaftLoop {

    /** How much is given to the apply loop at a time; also what is read back from disk at a time after a restart. */
    private static final long COMMITTED_BYTES = 4 << 20;

    /** A WAL replay reads faster than it applies, and would fill a small heap. Proposals are in memory anyway. */
    private static final long REPLAY_BYTES = HeapShare.of(128L << 20);

    /** An entry up to this size takes less time to apply than another thread takes to wake up. */
    private static final long SMALL_ENTRY_BYTES = 16 << 10;

    private static final int INBOX_MESSAGES = 4096;

    // ---- what other threads use as well ----

    final TimeoutCause timeoutCause;
    final Proposer proposer;
    final ReadRequests reads;
    final TransferRequests transfers;
    final NodeSnapshots snapshots;
    private final BoundedQueue<Message> inbox = new BoundedQueue<>(INBOX_MESSAGES);
    /** Members to which messages were lost; bounded, since there is one element a member. */
    private final Set<Long> unreachable = ConcurrentHashMap.newKeySet();

    /** Members whose process seems to have ended. */
    private final Set<Long> exited = ConcurrentHashMap.newKeySet();

    // ---- what it works with ----

    private final NodeConfig config;
    private final NodeEnvironment environment;
    private final NodeState state;
    private final NodeState.Publisher publisher;
    private final RaftCore core;
    private final WriteAheadLog log;
    private final LogRetention retention;
    private final ApplyProgress applyProgress;
    private final FirstElection firstElection;
    private final ApplyLoop applyLoop;
    private final Loop loop;
    private final WalWriter wal;
    private final Availability availability;

    private long nextTickNanos;
    private long appliedSeen;
    private boolean purgeDue;

    /** Completed while the loop does not run. */
    private volatile CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);

    private volatile boolean closing;
    /** All that is left to do is to give out what is committed. */
    private boolean finishing;

    RaftLoop(
            NodeConfig config,
            NodeEnvironment environment,
            NodeState state,
            RaftCore core,
            WriteAheadLog log,
            ApplyLoop applyLoop) {
        this.config = config;
        this.environment = environment;
        this.state = state;
        this.core = core;
        this.log = log;
        this.applyLoop = applyLoop;
        this.timeoutCause = new TimeoutCause(config, state, environment.transport());
        this.proposer = new Proposer(config, state, core, timeoutCause, environment.random());
        this.reads = new ReadRequests(config, core, environment.random(), applyLoop);
        this.transfers = new TransferRequests(config, core);
        this.wal = new WalWriter(log, core, state, environment, this::fsyncDone);
        this.availability = new Availability(config, state, core, wal);
        this.snapshots = new NodeSnapshots(state, core, log, wal, environment.snapshotSender());
        this.firstElection = new FirstElection(config, state, core, environment.transport());
        this.applyProgress = new ApplyProgress(config, state, core);
        this.retention = new LogRetention(config, log, environment.snapshotSender());
        this.nextTickNanos = environment.clock().getAsLong();
        this.appliedSeen = state.appliedIndex;
        this.publisher = new NodeState.Publisher(config, state, core, environment.clock(), this::leadershipChanged);
        this.loop = environment.threads().loop("raft", this::step);
    }

    private void fsyncDone() {
        loop.runOrWake();
    }

    RaftCore core() {
        return core;
    }

    private void leadershipChanged() {
        transfers.complete();
        applyLoop.wake();
    }

    // ---- any thread ----

    void start() {
        ended = new CompletableFuture<>();
        loop.start();
    }

    /** To be called when something has been left for it. */
    void wake() {
        loop.wake();
    }

    /** Queues a message from another member. A full queue drops it: its sender repeats what matters. */
    void receive(Message message) {
        inbox.offer(message);
        loop.wake();
    }

    /** Notes that what was sent to a member last may be lost. */
    void unreachable(long memberId) {
        unreachable.add(memberId);
        loop.wake();
    }

    void exited(long memberId) {
        exited.add(memberId);
        loop.wake();
    }

    /**
     * Ends it, and waits for that: it transfers the leadership, refuses what is new, and goes on until everything that is
     * committed is with the apply loop, or that has failed or applies nothing any more.
     */
    void close() {
        closing = true;
        loop.wake();
        ended.join();
        loop.close();
        wal.close();
    }

    // ---- the loop ----

    private long step() {
        if (state.raftLoopEnded) {
            return Long.MAX_VALUE;
        }
        boolean ends = true;
        try {
            if (closing && !finishing && transfers.isSettledForStop()) {
                finishing = true;
                refuse();
            }
            if (finishing) {
                ends = finish(environment.clock().getAsLong());
                return config.tickNanos();
            }
            doWork(environment.clock().getAsLong());
            ends = false;
            return hasWork() ? 0 : Math.max(0, nanosToTick(environment.clock().getAsLong()));
        } catch (IOException e) {
            environment.faultHandler().halt("the WAL failed: " + e.getMessage(), e);
        } catch (InvariantViolation e) {
            environment.faultHandler().halt("Raft invariant violated: " + e.getMessage(), e);
        } catch (Throwable e) {
            environment.faultHandler().halt("the raft loop failed", e);
        } finally {
            if (ends) {
                end();
            }
        }
        return Long.MAX_VALUE;
    }

    /** Takes no more, and ends what is not in the log. */
    private void refuse() {
        proposer.close();
        reads.close();
        transfers.close();
    }

    /** Gives out what is committed, as far as there is room; returns whether that is all. */
    private boolean finish(long nowNanos) throws IOException {
        wal.takeOutcome();
        takeApplied();
        processReady();
        if (nanosToTick(nowNanos) <= 0) {
            nextTickNanos = nowNanos + config.tickNanos();
            applyProgress.tick(snapshots.isInstalling());
        }
        boolean done =
                state.applyLoopEnded || state.applyStalled || (!core.hasCommitted() && !snapshots.isInstalling());
        wal.saveCommit();
        return done && wal.isIdle();
    }

    /** Ends everything that still waits. */
    private void end() {
        refuse();
        proposer.abandon();
        state.raftLoopEnded = true;
        applyLoop.wake();
        ended.complete(null);
    }

    long nanosToTick(long nowNanos) {
        return nextTickNanos - nowNanos;
    }

    boolean hasWork() {
        return proposer.hasWork()
                || reads.hasWork()
                || transfers.hasWork()
                || snapshots.hasWork()
                || !inbox.isEmpty()
                || !unreachable.isEmpty()
                || !exited.isEmpty()
                || wal.hasWork()
                || core.hasReady()
                || newMembership() != null
                || (core.hasCommitted() && hasRoom());
    }

    /** Does everything that is to be done now. */
    void doWork(long nowNanos) throws IOException {
        wal.takeOutcome();
        takeApplied();
        if (nowNanos - nextTickNanos >= 0) {
            tick(nowNanos);
        }
        purgeIfDue();
        core.takesSnapshot(state.takesSnapshot);
        for (Message message = inbox.poll(); message != null; message = inbox.poll()) {
            availability.heard(message);
            if (!isIgnored(message) && !proposer.receive(message)) {
                core.step(message);
            }
        }
        drain(unreachable, core::unreachable);
        drain(exited, core::exited);
        transfers.begin();
        reads.begin();
        proposer.propose();
        send(proposer.takeOutgoing());
        processReady();
        publisher.publish();
        availability.update();
    }

    private boolean isIgnored(Message message) {
        return (state.walFull && message instanceof Message.AppendRequest)
                || (availability.withdraws()
                        && message instanceof Message.HeartbeatRequest
                        && message.term() == core.term());
    }

    private static void drain(Set<Long> memberIds, LongConsumer action) {
        if (!memberIds.isEmpty()) {
            memberIds.removeIf(memberId -> {
                action.accept(memberId);
                return true;
            });
        }
    }

    private void tick(long nowNanos) throws IOException {
        publisher.ticking(nowNanos);
        // After a pause of the process, time is not made up for: what was missed was missed by everyone's clock.
        nextTickNanos = Math.max(nextTickNanos + config.tickNanos(), nowNanos);
        applyProgress.tick(snapshots.isInstalling());
        // An election must not time out while its votes wait for this member's disk.
        if (core.leaderId() != 0 || !wal.holdsMessages()) {
            core.tick();
        }
        firstElection.tick();
        proposer.tick(nowNanos);
        reads.tick(state.applyStalled);
        transfers.tick();
        state.progress = core.progress();
        wal.tick();
        availability.tick();
        retention.dropOldEntries(state.durableIndex, state.progress);
        state.firstIndex = log.firstIndex();
        purgeDue = true;
    }

    /** Once a tick, but not while an fsync runs, which under load it does at every tick. */
    private void purgeIfDue() throws IOException {
        if (purgeDue && wal.isIdle() && !snapshots.isInstalling()) {
            purgeDue = false;
            retention.purge(state.purgeIndex, Math.min(state.durableIndex, appliedSeen), state.progress);
            state.firstIndex = log.firstIndex();
        }
    }

    /** The index is read first: a membership that is seen then is at least as new. */
    private void takeApplied() throws IOException {
        snapshots.takeOutcomes();
        if (snapshots.isInstalling()) {
            // What is applied now may be in the snapshot only: the core hears of it with the rest.
            return;
        }
        long applied = state.appliedIndex;
        Membership membership = newMembership();
        if (membership != null) {
            state.membership = membership;
            core.changeMembership(membership);
        }
        if (applied != appliedSeen) {
            appliedSeen = applied;
            core.applied(applied);
            log.forget(Math.min(applied, retention.acknowledgedByOthers()));
        }
    }

    /** What the state machine has applied and the core does not go by yet. */
    private @Nullable Membership newMembership() {
        Membership membership = state.appliedMembership;
        boolean isNew = membership != null && !membership.equals(state.membership) && !snapshots.isInstalling();
        return isNew ? membership : null;
    }

    // ---- what the core wants done ----

    private void processReady() throws IOException {
        while (core.hasReady() || (core.hasCommitted() && hasRoom())) {
            process(core.ready(hasRoom() ? COMMITTED_BYTES : 0));
        }
        applyLoop.walDurable(core.durableIndex());
        if (state.durableTerm != core.term()) {
            state.durableTerm = core.durableTerm();
        }
    }

    private void process(Ready ready) throws IOException {
        // Before a message leaves, this member must no longer answer by what it was before.
        publisher.publish();
        wal.process(ready);
        applyLoop.walDurable(core.durableIndex());
        enqueueCommitted(ready.committed());
        snapshots.send(ready.needSnapshot());
        if (ready.snapshot() != null) {
            proposer.skipsEntries();
            snapshots.install(ready.snapshot());
            applyLoop.wake();
        }
        ready.readStates().forEach(reads::answered);
    }

    private void send(List<Message> messages) {
        if (!messages.isEmpty()) {
            environment.transport().send(messages);
        }
    }

    private boolean hasRoom() {
        boolean room = !snapshots.isInstalling()
                && applyLoop.hasRoom()
                && state.unappliedBytes() <= config.limits().unapplied().bytes()
                && (state.unappliedBytes() <= REPLAY_BYTES || proposer.pendingCount() > 0);
        if (state.waitsForRoom == room) {
            state.waitsForRoom = !room;
        }
        return room;
    }

    private void enqueueCommitted(List<Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        List<CommittedEntry> batch = new ArrayList<>(entries.size());
        long bytes = 0;
        for (Entry entry : entries) {
            batch.add(new CommittedEntry(entry, proposer.proposalsOf(entry)));
            bytes += entry.sizeBytes();
        }
        publisher.publish();
        state.addCommitted(bytes);
        // A single member sends no heartbeats that a slow command could delay.
        List<Proposal> waiting = batch.get(0).attachment();
        boolean lone = batch.size() == 1 && waiting != null && waiting.size() <= 2 && bytes <= SMALL_ENTRY_BYTES;
        applyLoop.enqueueCommitted(batch, lone && core.mayReadLocally() && !proposer.hasWork());
    }
}
