package io.garboard.core.node;

import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.Message.ProposalDropped;
import io.garboard.core.raft.Message.ProposeRequest;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.RoleKind;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Queues the proposal groups that other members forward to this one as their leader. Confined to the Raft loop.
 *
 * <p>A group is addressed to one term, and is appended in that term at most once, even if its message is duplicated:
 * only ascending sequence numbers are accepted. If this member knows that it will never append a group, it rejects it,
 * so that the sender need not wait. A group that may have been appended is never rejected.
 */
final class ForwardedProposals {

    /** The limit on senders tracked per term. Each member counts once per restart and entry type. */
    private static final int SOURCES_MAX = 4096;

    private record Source(long memberId, long incarnation, EntryType type) {}

    private record Waiting(ProposeRequest request, long tick) {}

    private final NodeConfig config;
    private final RaftCore core;
    private final Consumer<ProposalDropped> responses;
    private final ArrayDeque<Waiting> commands = new ArrayDeque<>();
    private final ArrayDeque<Waiting> changes = new ArrayDeque<>();
    /** The highest sequence number received from each sender in {@link #term}. */
    private final Map<Source, Long> lastSeen = new HashMap<>();

    /** The latest term in which this member was observed to be the leader. */
    private long term;

    private long bytes;
    private long ticks;

    ForwardedProposals(NodeConfig config, RaftCore core, Consumer<ProposalDropped> responses) {
        this.config = config;
        this.core = core;
        this.responses = responses;
    }

    void receive(ProposeRequest request) {
        observe();
        if (request.term() != term) {
            // Do not reject: this member may have appended the group in that term, or before a restart.
            return;
        }
        EntryType type = request.proposed().type();
        ProposalGroup.GroupId groupId =
                ProposalGroup.groupIdOf(request.proposed().data());
        Source source = new Source(request.from(), groupId.incarnation(), type);
        Long last = lastSeen.get(source);
        if (last != null && groupId.sequence() <= last) {
            return;
        }
        if (last == null && lastSeen.size() >= SOURCES_MAX) {
            // Safe to reject without recording it: the map stays full in this term, so duplicates are rejected too.
            drop(request);
            return;
        }
        lastSeen.put(source, groupId.sequence());
        if (!leads(term) || bytes >= config.limits().uncommittedBytes()) {
            drop(request);
            return;
        }
        bytes += request.proposed().sizeBytes();
        queue(type).addLast(new Waiting(request, ticks));
    }

    /** Tracks role and term changes. After losing leadership, rejects the proposals that are still queued. */
    void observe() {
        if (core.role() == RoleKind.LEADER && core.term() != term) {
            rejectAll();
            lastSeen.clear();
            term = core.term();
        } else if (!leads(term)) {
            rejectAll();
        }
    }

    private boolean leads(long inTerm) {
        return core.role() == RoleKind.LEADER && core.term() == inTerm;
    }

    /** Returns whether a forwarded group of this type is queued and may be appended now. */
    boolean hasNext(EntryType type) {
        return !queue(type).isEmpty() && core.mayPropose(type) && leads(term);
    }

    /** Removes the next group and returns its entry data. Call only if {@link #hasNext} is true. */
    byte[] next(EntryType type) {
        ProposeRequest request = queue(type).removeFirst().request;
        bytes -= request.proposed().sizeBytes();
        return request.proposed().data();
    }

    private ArrayDeque<Waiting> queue(EntryType type) {
        return type == EntryType.CONFIG ? changes : commands;
    }

    void tick() {
        ticks++;
        observe();
        for (ArrayDeque<Waiting> queue : List.of(commands, changes)) {
            while (!queue.isEmpty() && queue.getFirst().tick + config.requestTicks() < ticks) {
                bytes -= queue.getFirst().request.proposed().sizeBytes();
                drop(queue.removeFirst().request);
            }
        }
    }

    void rejectAll() {
        commands.forEach(waiting -> drop(waiting.request));
        commands.clear();
        changes.forEach(waiting -> drop(waiting.request));
        changes.clear();
        bytes = 0;
    }

    private void drop(ProposeRequest request) {
        responses.accept(new ProposalDropped(request.to(), request.from(), request.term(), request.sequence()));
    }
}
