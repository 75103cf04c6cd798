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

    private static final Proposal[] NO_PROPOSALS = {};

    private final NodeConfig config;
    private final NodeState state;
    private final RaftCore core;
    private final TimeoutCause timeoutCause;
    private final long incarnation;
    private long sequence;

    private final BoundedQueue<Proposal> commands;
    private final BoundedQueue<Proposal> changes = new BoundedQueue<>(QUEUED_CHANGES);
    /** Of what is in the two queues. */
    private final AtomicLong queuedBytes = new AtomicLong();

    private final AtomicLong refusedCount = new AtomicLong();
    private final AtomicLong failedCount = new AtomicLong();

    private final List<Proposal> gathered = new ArrayList<>();
    private final ProposalGroup.Inflight inflight = new ProposalGroup.Inflight(this::fail);
    private final ForwardedProposals forwarded;
    private final UncommittedEntries uncommitted;
    private List<Message> outgoing = new ArrayList<>();

    private long ticks;
    private long ticksCommandsStuck;
    private long ticksChangesStuck;

    Proposer(NodeConfig config, NodeState state, RaftCore core, TimeoutCause timeoutCause, RandomGenerator random) {
        this.config = config;
        this.state = state;
        this.core = core;
        this.timeoutCause = timeoutCause;
        this.commands = new BoundedQueue<>(config.limits().queued().count());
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
                || state.unappliedBytes() > limits.unapplied().bytes()
                || queuedBytes.get() > limits.queued().bytes()) {
            return refuse(command, EtcdError.TOO_MANY_REQUESTS);
        }
        return offer(command, commands);
    }

    /** The same for a change of membership. */
    boolean offerChange(Proposal change) {
        return offer(change, changes);
    }

    private boolean offer(Proposal proposal, BoundedQueue<Proposal> queue) {
        if (state.applyStalled) {
            return refuse(proposal, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
        }
        int bytes = proposal.encodedSize();
        queuedBytes.addAndGet(bytes);
        EtcdError refusal = queue.offer(proposal);
        if (refusal != null) {
            queuedBytes.addAndGet(-bytes);
            return refuse(proposal, refusal);
        }
        return true;
    }

    private boolean refuse(Proposal proposal, EtcdError error) {
        refusedCount.incrementAndGet();
        proposal.fail(error);
        return false;
    }

    /** Proposals without an outcome yet. */
    long pendingCount() {
        long accepted = commands.accepted() + changes.accepted();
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
                || (!commands.isEmpty() && mayPropose(EntryType.NORMAL))
                || (!changes.isEmpty() && mayPropose(EntryType.CONFIG))
                || nextDropped() != null;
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
        if (!commands.isEmpty() && mayPropose(EntryType.NORMAL)) {
            proposeCommands();
        }
        if (hasForwarded(EntryType.CONFIG)) {
            append(EntryType.CONFIG, forwarded.next(EntryType.CONFIG));
        }
        while (!changes.isEmpty() && mayPropose(EntryType.CONFIG)) {
            Proposal change = Objects.requireNonNull(changes.poll());
            queuedBytes.addAndGet(-change.encodedSize());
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

    /** As many of the commands that wait as fit into one entry. */
    private void proposeCommands() {
        NodeConfig.Limits.Bound batch = config.limits().batch();
        int bytes = 0;
        long unqueuedBytes = 0;
        for (Proposal next = commands.peek(); next != null && gathered.size() < batch.count(); next = commands.peek()) {
            int size = ProposalGroup.sizeOf(next);
            if (bytes + (long) size > batch.bytes() && !gathered.isEmpty()) {
                break;
            }
            commands.poll();
            unqueuedBytes += next.encodedSize();
            if (begins(next)) {
                bytes += size;
                gathered.add(next);
            }
        }
        queuedBytes.addAndGet(-unqueuedBytes);
        if (!gathered.isEmpty()) {
            List<Proposal> proposals = Arrays.asList(gathered.toArray(NO_PROPOSALS));
            gathered.clear();
            propose(EntryType.NORMAL, ticks, bytes, proposals);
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

        private record Appended(long index, int bytes) {}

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
            failQueued(commands, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
            failQueued(changes, EtcdError.TIMEOUT_APPLY_TOO_SLOW);
            inflight.failAll(EtcdError.TIMEOUT_APPLY_TOO_SLOW);
        }
        inflight.expire(ticks - config.requestTicks(), group -> {
            long waitedNanos = (ticks - group.tick()) * config.tickNanos();
            return timeoutCause.of(waitedNanos, nowNanos);
        });
        ticksCommandsStuck = failIfStuck(EntryType.NORMAL, commands, ticksCommandsStuck, nowNanos);
        ticksChangesStuck = failIfStuck(EntryType.CONFIG, changes, ticksChangesStuck, nowNanos);
    }

    /** Returns for how long nothing of this type could be proposed; what waits fails once a request may take no longer. */
    private long failIfStuck(EntryType type, BoundedQueue<Proposal> queue, long ticksBefore, long nowNanos) {
        if (mayPropose(type)) {
            return 0;
        }
        if (ticksBefore >= config.requestTicks()) {
            long waitedNanos = config.requestTicks() * config.tickNanos();
            failQueued(queue, timeoutCause.ofUnsent(waitedNanos, nowNanos));
        }
        return ticksBefore + 1;
    }

    private void failQueued(BoundedQueue<Proposal> queue, EtcdError error) {
        for (Proposal next = queue.take(); next != null; next = queue.take()) {
            queuedBytes.addAndGet(-next.encodedSize());
            fail(next, error);
        }
    }

    /** Takes no more, and ends what waits for the raft loop. */
    void close() {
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
        failedCount.incrementAndGet();
        proposal.fail(error);
    }
}
