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
 * Puts what is proposed on this member into the log: all that waits becomes one group, within limits, so that while one
 * group is made durable the next gathers. A leader puts its own groups and those of other members into entries; any
 * other member sends its own to the leader it knows.
 *
 * <p>{@link #offer}, {@link #offerChange} and the counts are for any thread, the rest is confined to the raft loop. A group
 * that was certainly not taken is proposed anew; one whose outcome is unknown never is.
 */
final class Proposer {

    private static final int QUEUED_CHANGES = 64;

    /** Groups on their way to the leader at a time: while they are, the next gathers. */
    private static final int SENT_MAX = 4;

    /** Nothing can overtake within the log, so a backlog beyond this stays in the queue, where urgent commands pass it. */
    private static final long BACKLOG_BYTES = 4 << 20;

    /** Further urgent commands queue with the others. */
    private static final NodeConfig.Limits.Bound URGENT = new NodeConfig.Limits.Bound(4096, 2 << 20);

    private static final Proposal[] NO_PROPOSALS = {};

    private record Appended(long index, int bytes) {}

    private final NodeConfig config;
    private final NodeState state;
    private final RaftCore core;
    private final TimeoutCause timeoutCause;
    private final long incarnation;
    private long sequence;

    private final ProposalQueue commands;
    private final ProposalQueue urgent = new ProposalQueue(URGENT.count());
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

    /** Proposed since ordinary commands last had a turn. */
    private long urgentBytesAhead;

    private long ticks;
    private long ticksUrgentStuck;
    private long ticksCommandsStuck;
    private long ticksChangesStuck;

    Proposer(NodeConfig config, NodeState state, RaftCore core, TimeoutCause timeoutCause, RandomGenerator random) {
        this.config = config;
        this.state = state;
        this.core = core;
        this.timeoutCause = timeoutCause;
        this.commands = new ProposalQueue(config.limits().queued().count());
        this.forwarded = new ForwardedProposals(config, core, answer -> outgoing.add(answer));
        this.uncommitted = new UncommittedEntries(config.limits(), core);
        this.incarnation = random.nextLong();
        this.sequence = random.nextLong() >>> 2;
    }

    // ---- any thread ----

    /** Queues a command for the raft loop; returns false if it cannot, and has failed it. */
    boolean offer(Proposal command) {
        NodeConfig.Limits limits = config.limits();
        long applied = state.appliedIndex;
        if (state.commitIndex - applied > limits.unapplied().count()
                || state.unappliedBytes() > limits.unapplied().bytes()) {
            return refuse(command, EtcdError.TOO_MANY_REQUESTS);
        }
        if (command.isUrgent() && !state.applyStalled && urgent.offer(command, URGENT.bytes()) == null) {
            return true;
        }
        // In a cluster, a burst also has to wait for replication.
        long replicationBytes =
                state.membership.voters().size() > 1 ? Math.min(limits.queued().bytes(), limits.uncommittedBytes()) : 0;
        return offer(command, commands, limits.queued().bytes() + replicationBytes);
    }

    /** The same for a change of membership. */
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

    /** Proposals without an outcome yet. */
    long pendingCount() {
        long accepted = commands.accepted() + urgent.accepted() + changes.accepted();
        return Math.max(0, accepted - state.completedProposals - failedCount.get());
    }

    /** Proposals that got an error since start. */
    long failedCount() {
        return refusedCount.get() + failedCount.get();
    }

    // ---- into the log ----

    boolean hasWork() {
        return !outgoing.isEmpty()
                || hasForwarded(EntryType.NORMAL)
                || hasForwarded(EntryType.CONFIG)
                || hasCommands()
                || (!changes.isEmpty() && mayPropose(EntryType.CONFIG))
                || nextDropped() != null;
    }

    private boolean hasCommands() {
        return (hasUrgent() || hasOrdinary()) && mayPropose(EntryType.NORMAL);
    }

    /** A flood of urgent commands must not keep the others out by filling the backlog. */
    private boolean hasUrgent() {
        return !urgent.isEmpty() && (urgentBytesAhead < URGENT.bytes() || !isBacklogged());
    }

    private boolean hasOrdinary() {
        return !commands.isEmpty() && !isBacklogged();
    }

    private boolean isBacklogged() {
        boolean backlogged = backlogBytes() >= BACKLOG_BYTES;
        if (state.backlogged != backlogged) {
            state.backlogged = backlogged;
        }
        // The apply loop may have finished before it saw the flag.
        return backlogged && backlogBytes() >= BACKLOG_BYTES;
    }

    /** Only this member's own, or a storm through another would starve it. */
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

    /** Whether a group of this type could be put into the log, or sent to the leader. */
    private boolean mayPropose(EntryType type) {
        if (state.applyStalled) {
            // Nobody would ever be told how it ended.
            return false;
        }
        if (core.role() == RoleKind.LEADER) {
            return core.mayPropose(type) && uncommitted.hasRoom() && !state.walFull;
        }
        return core.leaderId() != 0
                && inflight.bytes() < config.limits().uncommittedBytes()
                && (type == EntryType.CONFIG || inflight.countSince(ticks - 1, SENT_MAX) < SENT_MAX);
    }

    /** Proposes what waits, as far as that can be done now. */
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
            // Large entries share one fsync, up to the backlog. Small commands gather for the next round.
            if (gatheredBytes < BACKLOG_BYTES / 16) {
                break;
            }
        }
        if (hasForwarded(EntryType.CONFIG)) {
            append(EntryType.CONFIG, forwarded.next(EntryType.CONFIG));
        }
        while (!changes.isEmpty() && mayPropose(EntryType.CONFIG)) {
            Proposal change = Objects.requireNonNull(changes.take());
            if (begins(change)) {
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

    /** As many of the commands that wait as fit into one entry. Urgent ones come first, and get half of it if others wait. */
    private void proposeCommands() {
        NodeConfig.Limits.Bound batch = config.limits().batch();
        boolean backlogged = isBacklogged();
        int shares = hasOrdinary() ? 2 : 1;
        gatheredBytes = 0;
        gather(urgent, batch.count() / shares, batch.bytes() / shares);
        urgentBytesAhead = backlogged ? urgentBytesAhead + gatheredBytes : 0;
        if (!backlogged) {
            gather(commands, batch.count(), batch.bytes());
            ticksCommandsStuck = 0;
        }
        ticksUrgentStuck = 0;
        if (!gathered.isEmpty()) {
            List<Proposal> proposals = Arrays.asList(gathered.toArray(NO_PROPOSALS));
            gathered.clear();
            propose(EntryType.NORMAL, ticks, gatheredBytes, proposals);
        }
    }

    /** Takes at least one command, however large. */
    private void gather(ProposalQueue queue, int countMax, long bytesMax) {
        int before = gathered.size();
        for (Proposal next = queue.peek(); next != null && gathered.size() < countMax; next = queue.peek()) {
            int size = ProposalGroup.sizeOf(next);
            if (gatheredBytes + (long) size > bytesMax && gathered.size() > before) {
                break;
            }
            queue.take();
            if (begins(next)) {
                gatheredBytes += size;
                gathered.add(next);
            }
        }
    }

    /** Whether its caller still waits for it; if not, it is dropped here. */
    private boolean begins(Proposal proposal) {
        boolean wanted = proposal.begin();
        if (!wanted) {
            fail(proposal, EtcdError.REQUEST_CANCELED);
        }
        return wanted;
    }

    private void propose(EntryType type, long tick, int bytes, List<Proposal> proposals) {
        ProposalGroup.Origin origin = new ProposalGroup.Origin(config.memberId(), incarnation, ++sequence);
        ProposalGroup group = new ProposalGroup(type, origin, core.term(), tick, bytes, proposals);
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

    /** What this member appended as leader and is not committed, so that the log does not run ahead of a lost majority. */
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

        /** Whether the log may grow. */
        boolean hasRoom() {
            long commitIndex = core.commitIndex();
            while (!entries.isEmpty() && entries.getFirst().index <= commitIndex) {
                bytes -= entries.removeFirst().bytes;
            }
            return bytes < limits.uncommittedBytes()
                    && core.lastIndex() - commitIndex < limits.unapplied().count();
        }
    }

    // ---- other members ----

    /** Takes a message that is about proposals; returns false for any other. */
    boolean receive(Message message) {
        if (message instanceof ProposeRequest request) {
            forwarded.receive(request);
        } else if (message instanceof ProposalDropped answer) {
            inflight.dropped(answer.sequence(), answer.term(), ticks);
        } else {
            return false;
        }
        return true;
    }

    /** What is to be sent to other members. */
    List<Message> takeOutgoing() {
        List<Message> taken = outgoing;
        if (!taken.isEmpty()) {
            outgoing = new ArrayList<>();
        }
        return taken;
    }

    // ---- outcomes ----

    /** The proposals that a committed entry was made of, if they are this member's and still wait. */
    @Nullable
    List<Proposal> proposalsOf(Entry committed) {
        inflight.termCommitted(committed.term());
        ProposalGroup.Origin origin = ProposalGroup.originOf(committed.data());
        boolean mine = origin.memberId() == config.memberId() && origin.incarnation() == incarnation;
        if (mine) {
            unapplied.addLast(new Appended(committed.index(), committed.sizeBytes()));
            unappliedBytes += committed.sizeBytes();
        }
        return mine ? inflight.committed(committed.type(), origin.sequence(), committed.term()) : null;
    }

    /** A snapshot replaces entries that this member has not seen, and any group so far may be in them. */
    void skipsEntries() {
        inflight.unknownUpTo(sequence);
    }

    /** A tick has passed: requests that have waited too long are given up. */
    void tick(long nowNanos) {
        ticks++;
        forwarded.tick();
        if (state.applyStalled) {
            failQueued(urgent, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
            failQueued(commands, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
            failQueued(changes, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
            inflight.failAll(EtcdError.TIMEOUT_APPLY_TOO_SLOW);
        }
        inflight.expire(ticks - config.requestTicks(), group -> {
            long waitedNanos = (ticks - group.tick()) * config.tickNanos();
            return timeoutCause.of(waitedNanos, nowNanos);
        });
        boolean isOpen = mayPropose(EntryType.NORMAL);
        ticksUrgentStuck = failIfStuck(isOpen && (urgent.isEmpty() || hasUrgent()), urgent, ticksUrgentStuck, nowNanos);
        ticksCommandsStuck =
                failIfStuck(isOpen && (commands.isEmpty() || hasOrdinary()), commands, ticksCommandsStuck, nowNanos);
        ticksChangesStuck = failIfStuck(mayPropose(EntryType.CONFIG), changes, ticksChangesStuck, nowNanos);
    }

    /** Returns for how long nothing of a queue could be proposed; what waits fails once a request may take no longer. */
    private long failIfStuck(boolean moves, ProposalQueue queue, long ticksBefore, long nowNanos) {
        if (moves) {
            return 0;
        }
        if (ticksBefore >= config.requestTicks()) {
            long waitedNanos = config.requestTicks() * config.tickNanos();
            failQueued(queue, timeoutCause.ofUnsent(waitedNanos, nowNanos));
        }
        return ticksBefore + 1;
    }

    private void failQueued(ProposalQueue queue, EtcdError error) {
        for (Proposal next = queue.take(); next != null; next = queue.take()) {

            fail(next, error);
        }
    }

    /** Takes no more, and ends what waits for the raft loop. */
    void close() {
        urgent.close();
        failQueued(urgent, EtcdError.STOPPED);
        commands.close();
        failQueued(commands, EtcdError.STOPPED);
        changes.close();
        failQueued(changes, EtcdError.STOPPED);
    }

    /** Ends what is in the log or on its way there, after {@link #close}. */
    void abandon() {
        forwarded.stop();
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
