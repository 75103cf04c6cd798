package io.garboard.core.node;

import io.garboard.core.error.EtcdError;
import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.Message.ProposalDropped;
import io.garboard.core.raft.Message.ProposeRequest;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.RoleKind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Batches this member's queued proposals into groups, one per log entry. The next group accumulates while the previous
 * one is being made durable. A leader appends its own and forwarded groups; other members forward theirs to the leader.
 * A group is retried only if it will certainly not be committed, never if its outcome is unknown.
 *
 * <p>{@link #offer}, {@link #offerChange} and the counters are thread-safe. The rest is confined to the Raft loop.
 */
final class Proposer {

    private static final int QUEUED_CHANGES = 64;

    /**
     * The limit on groups in flight to the leader, counting those proposed in this tick or the previous one. At the
     * limit, commands accumulate for the next group.
     */
    private static final int SENT_MAX = 4;

    /**
     * The limit on proposed but unapplied bytes. The log cannot be reordered, so further commands stay in the queue,
     * where vital writes such as Kubernetes Lease renewals can overtake them.
     */
    private static final long BACKLOG_BYTES = 4 << 20;

    /** The capacity of the priority queue for vital writes. Any excess goes to the ordinary queue. */
    private static final NodeConfig.Limits.Bound VITAL = new NodeConfig.Limits.Bound(4096, 2 << 20);

    private static final Proposal[] NO_PROPOSALS = {};

    private record Appended(long index, int bytes) {}

    private final NodeConfig config;
    private final NodeState state;
    private final RaftCore core;
    private final TimeoutCause timeoutCause;
    private final long incarnation;
    private long sequence;

    private final ProposalQueue commands;
    private final ProposalQueue vital = new ProposalQueue(VITAL.count());
    private final ProposalQueue changes = new ProposalQueue(QUEUED_CHANGES);

    private final AtomicLong refusedCount = new AtomicLong();
    private final AtomicLong failedCount = new AtomicLong();
    volatile @Nullable EtcdError lastError;

    private final List<Proposal> gathered = new ArrayList<>();
    private final ProposalGroup.Inflight inflight = new ProposalGroup.Inflight(this::fail);
    private final ForwardedProposals forwarded;
    private final UncommittedEntries uncommitted;
    private List<Message> outgoing = new ArrayList<>();

    private final ArrayDeque<Appended> unapplied = new ArrayDeque<>();
    private long unappliedBytes;
    private int gatheredBytes;

    /** The bytes of vital (prioritized) writes proposed since ordinary commands last had a turn. */
    private long vitalBytesAhead;

    private long ticks;

    Proposer(NodeConfig config, NodeState state, RaftCore core, TimeoutCause timeoutCause, RandomGenerator random) {
        this.config = config;
        this.state = state;
        this.core = core;
        this.timeoutCause = timeoutCause;
        this.commands = new ProposalQueue(config.limits().queued().count());
        this.forwarded = new ForwardedProposals(config, core, response -> outgoing.add(response));
        this.uncommitted = new UncommittedEntries(config.limits(), core);
        this.incarnation = random.nextLong();
        this.sequence = random.nextLong() >>> 2;
    }

    // Thread-safe methods.

    /** Queues a command for the Raft loop, or fails the command and returns false. */
    boolean offer(Proposal command) {
        NodeConfig.Limits limits = config.limits();
        long applied = state.appliedIndex;
        if (state.commitIndex - applied > limits.unapplied().count()
                || state.unappliedBytes() > limits.unapplied().bytes()) {
            return refuse(command, EtcdError.TOO_MANY_REQUESTS);
        }
        if (command.isVital() && !state.applyStalled && vital.offer(command, VITAL.bytes()) == null) {
            return true;
        }
        // Allow a larger queue with several voters, since a burst must then also wait for replication.
        long replicationBytes =
                state.membership.voters().size() > 1 ? Math.min(limits.queued().bytes(), limits.uncommittedBytes()) : 0;
        return offer(command, commands, limits.queued().bytes() + replicationBytes);
    }

    /** Queues a membership change for the Raft loop, or fails the change and returns false. */
    boolean offerChange(Proposal change) {
        return offer(change, changes, Long.MAX_VALUE);
    }

    private boolean offer(Proposal proposal, ProposalQueue queue, long bytesMax) {
        EtcdError refusal = state.applyStalled ? EtcdError.TIMEOUT_APPLY_TOO_SLOW : queue.offer(proposal, bytesMax);
        return refusal == null || refuse(proposal, refusal);
    }

    private boolean refuse(Proposal proposal, EtcdError error) {
        lastError = error;
        refusedCount.incrementAndGet();
        proposal.fail(error);
        return false;
    }

    /** Returns the number of accepted proposals that have no outcome yet. */
    long pendingCount() {
        long accepted = commands.accepted() + vital.accepted() + changes.accepted();
        return Math.max(0, accepted - state.completedProposals - failedCount.get());
    }

    /** Returns the number of proposals that this proposer has refused or failed since startup. */
    long failedCount() {
        return refusedCount.get() + failedCount.get();
    }

    // Call the methods below on the Raft loop.

    boolean hasWork() {
        return !outgoing.isEmpty()
                || hasForwarded(EntryType.NORMAL)
                || hasForwarded(EntryType.CONFIG)
                || hasCommands()
                || (!changes.isEmpty() && mayPropose(EntryType.CONFIG))
                || nextDropped() != null;
    }

    private boolean hasCommands() {
        return (hasVital() || hasOrdinary()) && mayPropose(EntryType.NORMAL);
    }

    /**
     * Returns whether a vital (prioritized) write can be proposed. While too many unapplied proposals hold back the
     * ordinary commands, only a limited amount of vital writes may pass, so that they cannot starve those commands.
     */
    private boolean hasVital() {
        return !vital.isEmpty() && (vitalBytesAhead < VITAL.bytes() || !isBacklogged());
    }

    private boolean hasOrdinary() {
        return !commands.isEmpty() && !isBacklogged();
    }

    private boolean isBacklogged() {
        boolean backlogged = backlogBytes() >= BACKLOG_BYTES;
        if (state.backlogged != backlogged) {
            state.backlogged = backlogged;
        }
        // Check again: the apply loop may have drained the backlog before it saw the flag, and sent no wake-up.
        return backlogged && backlogBytes() >= BACKLOG_BYTES;
    }

    /**
     * Returns the size of the groups that this member has proposed and not applied yet. Other members' proposals do not
     * count, or heavy load through one of them would starve this member.
     */
    private long backlogBytes() {
        while (!unapplied.isEmpty() && unapplied.getFirst().index <= state.appliedIndex) {
            unappliedBytes -= unapplied.removeFirst().bytes;
        }
        return inflight.bytes() + unappliedBytes;
    }

    private boolean hasForwarded(EntryType type) {
        return forwarded.hasNext(type) && uncommitted.hasRoom() && !state.walFull;
    }

    private @Nullable ProposalGroup nextDropped() {
        ProposalGroup group = inflight.nextDropped(ticks, core.term());
        return group != null && mayPropose(group.type()) ? group : null;
    }

    /** Returns whether a group of this type can be appended, or forwarded to the leader, now. */
    private boolean mayPropose(EntryType type) {
        if (state.applyStalled) {
            // During an apply stall, the caller would never learn the outcome.
            return false;
        }
        if (core.role() == RoleKind.LEADER) {
            return core.mayPropose(type) && uncommitted.hasRoom() && !state.walFull;
        }
        return core.leaderId() != 0
                && inflight.bytes() < config.limits().uncommittedBytes()
                && (type == EntryType.CONFIG || inflight.countSince(ticks - 1, SENT_MAX) < SENT_MAX);
    }

    /** Appends or forwards as many queued proposals as the limits allow. */
    void propose() {
        forwarded.observe();
        while (hasForwarded(EntryType.NORMAL)) {
            append(EntryType.NORMAL, forwarded.next(EntryType.NORMAL));
        }
        for (ProposalGroup group = nextDropped(); group != null; group = nextDropped()) {
            inflight.removeDropped();
            proposeAgain(group);
        }
        while (hasCommands()) {
            proposeCommands();
            // Stop after a small entry, to let commands accumulate. Large entries continue, and share one fsync.
            if (gatheredBytes < BACKLOG_BYTES / 16) {
                break;
            }
        }
        if (hasForwarded(EntryType.CONFIG)) {
            append(EntryType.CONFIG, forwarded.next(EntryType.CONFIG));
        }
        while (!changes.isEmpty() && mayPropose(EntryType.CONFIG)) {
            Proposal change = Objects.requireNonNull(changes.take());
            if (beginOrCancel(change)) {
                propose(EntryType.CONFIG, ticks, change.encodedSize(), List.of(change));
            }
        }
    }

    private void proposeAgain(ProposalGroup group) {
        List<Proposal> awaited = new ArrayList<>();
        int bytes = group.bytes();
        for (Proposal proposal : group.proposals()) {
            if (proposal.isAwaited()) {
                awaited.add(proposal);
            } else {
                bytes -= ProposalGroup.sizeOf(proposal);
                fail(proposal, EtcdError.REQUEST_CANCELED);
            }
        }
        if (!awaited.isEmpty()) {
            propose(group.type(), group.tick(), bytes, awaited);
        }
    }

    /**
     * Proposes as many queued commands as fit into one entry. Vital writes, such as Lease renewals, go first, but get
     * only half of the entry if ordinary commands are ready too.
     */
    private void proposeCommands() {
        NodeConfig.Limits.Bound batch = config.limits().batch();
        boolean backlogged = isBacklogged();
        int shares = hasOrdinary() ? 2 : 1;
        gatheredBytes = 0;
        gather(vital, batch.count() / shares, batch.bytes() / shares);
        vitalBytesAhead = backlogged ? vitalBytesAhead + gatheredBytes : 0;
        if (!backlogged) {
            gather(commands, batch.count(), batch.bytes());
            commands.progressed();
        }
        vital.progressed();
        if (!gathered.isEmpty()) {
            List<Proposal> proposals = Arrays.asList(gathered.toArray(NO_PROPOSALS));
            gathered.clear();
            propose(EntryType.NORMAL, ticks, gatheredBytes, proposals);
        }
    }

    /** Moves commands from the queue into the next group, up to the limits. The first may exceed the byte limit. */
    private void gather(ProposalQueue queue, int countMax, long bytesMax) {
        int before = gathered.size();
        for (Proposal next = queue.peek(); next != null && gathered.size() < countMax; next = queue.peek()) {
            int size = ProposalGroup.sizeOf(next);
            if (gatheredBytes + (long) size > bytesMax && gathered.size() > before) {
                break;
            }
            queue.take();
            if (beginOrCancel(next)) {
                gatheredBytes += size;
                gathered.add(next);
            }
        }
    }

    /** Starts the proposal, or cancels it and returns false if its caller no longer waits. */
    private boolean beginOrCancel(Proposal proposal) {
        boolean wanted = proposal.begin();
        if (!wanted) {
            fail(proposal, EtcdError.REQUEST_CANCELED);
        }
        return wanted;
    }

    private void propose(EntryType type, long tick, int bytes, List<Proposal> proposals) {
        ProposalGroup.GroupId groupId = new ProposalGroup.GroupId(config.memberId(), incarnation, ++sequence);
        ProposalGroup group = new ProposalGroup(type, groupId, core.term(), tick, bytes, proposals);
        inflight.add(group);
        if (core.role() == RoleKind.LEADER) {
            append(type, group.encode());
        } else {
            Entry proposed = new Entry(0, 0, type, group.encode());
            outgoing.add(new ProposeRequest(config.memberId(), core.leaderId(), core.term(), sequence, proposed));
        }
    }

    private void append(EntryType type, byte[] data) {
        uncommitted.appended(core.propose(type, data), data.length);
    }

    /** Tracks the leader's uncommitted entries, to bound the log's growth while no quorum acknowledges them. */
    private static final class UncommittedEntries {

        private final NodeConfig.Limits limits;
        private final RaftCore core;
        private final ArrayDeque<Appended> entries = new ArrayDeque<>();
        private long bytes;

        UncommittedEntries(NodeConfig.Limits limits, RaftCore core) {
            this.limits = limits;
            this.core = core;
        }

        void appended(long index, int entryBytes) {
            while (!entries.isEmpty() && entries.getLast().index >= index) {
                bytes -= entries.removeLast().bytes;
            }
            entries.addLast(new Appended(index, entryBytes));
            bytes += entryBytes;
        }

        /** Returns whether the uncommitted entries are below their limits, so that another may be appended. */
        boolean hasRoom() {
            long commitIndex = core.commitIndex();
            while (!entries.isEmpty() && entries.getFirst().index <= commitIndex) {
                bytes -= entries.removeFirst().bytes;
            }
            return bytes < limits.uncommittedBytes()
                    && core.lastIndex() - commitIndex < limits.unapplied().count();
        }
    }

    /** Handles a forwarded proposal or a rejection of one. Returns false for any other message. */
    boolean receive(Message message) {
        if (message instanceof ProposeRequest request) {
            forwarded.receive(request);
        } else if (message instanceof ProposalDropped response) {
            inflight.dropped(response.sequence(), response.term(), ticks);
        } else {
            return false;
        }
        return true;
    }

    List<Message> takeOutgoing() {
        List<Message> taken = outgoing;
        if (!taken.isEmpty()) {
            outgoing = new ArrayList<>();
        }
        return taken;
    }

    /** Returns the proposals in a committed entry if they are this member's and still waiting, otherwise null. */
    @Nullable
    List<Proposal> proposalsOf(Entry committed) {
        inflight.termCommitted(committed.term());
        ProposalGroup.GroupId groupId = ProposalGroup.groupIdOf(committed.data());
        boolean mine = groupId.memberId() == config.memberId() && groupId.incarnation() == incarnation;
        if (mine) {
            unapplied.addLast(new Appended(committed.index(), committed.sizeBytes()));
            unappliedBytes += committed.sizeBytes();
        }
        return mine ? inflight.committed(committed.type(), groupId.sequence(), committed.term()) : null;
    }

    /** Records that an incoming snapshot may include the groups proposed so far, which makes a retry unsafe. */
    void onSnapshotInstall() {
        inflight.unknownUpTo(sequence);
    }

    /** Advances time by one tick, and fails the proposals that have timed out. */
    void tick(long nowNanos) {
        ticks++;
        forwarded.tick();
        if (state.applyStalled) {
            failQueued(vital, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
            failQueued(commands, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
            failQueued(changes, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
            inflight.failAll(EtcdError.TIMEOUT_APPLY_TOO_SLOW);
        }
        inflight.expire(ticks - config.requestTicks(), group -> {
            long waitedNanos = (ticks - group.tick()) * config.tickNanos();
            return timeoutCause.of(waitedNanos, nowNanos);
        });
        boolean isOpen = mayPropose(EntryType.NORMAL);
        failIfStuck(isOpen && (vital.isEmpty() || hasVital()), vital, nowNanos);
        failIfStuck(isOpen && (commands.isEmpty() || hasOrdinary()), commands, nowNanos);
        failIfStuck(mayPropose(EntryType.CONFIG), changes, nowNanos);
    }

    /** Fails the proposals that have spent the request timeout in a blocked queue. */
    private void failIfStuck(boolean progressing, ProposalQueue queue, long nowNanos) {
        if (progressing) {
            queue.progressed();
            return;
        }
        long waitedNanos = config.requestTicks() * config.tickNanos();
        for (long overdue = queue.tickBlocked(config.requestTicks()); overdue > 0; overdue--) {
            fail(Objects.requireNonNull(queue.take()), timeoutCause.ofUnsent(waitedNanos, nowNanos));
        }
    }

    private void failQueued(ProposalQueue queue, EtcdError error) {
        for (Proposal next = queue.take(); next != null; next = queue.take()) {

            fail(next, error);
        }
    }

    /** Rejects further proposals, and fails the queued ones. */
    void close() {
        vital.close();
        failQueued(vital, EtcdError.STOPPED);
        commands.close();
        failQueued(commands, EtcdError.STOPPED);
        changes.close();
        failQueued(changes, EtcdError.STOPPED);
    }

    /** Fails the proposals that were already appended or forwarded. Call after {@link #close}. */
    void abandon() {
        forwarded.rejectAll();
        inflight.failAll(EtcdError.STOPPED);
    }

    private void fail(ProposalGroup group, EtcdError error) {
        group.proposals().forEach(proposal -> fail(proposal, error));
    }

    private void fail(Proposal proposal, EtcdError error) {
        lastError = error;
        failedCount.incrementAndGet();
        proposal.fail(error);
    }
}
