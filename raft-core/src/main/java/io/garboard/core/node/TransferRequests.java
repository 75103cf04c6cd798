package io.garboard.core.node;

import io.garboard.core.error.EtcdError;
import io.garboard.core.node.Node.TransferCallback;
import io.garboard.core.raft.LeadershipMove;
import io.garboard.core.raft.MemberProgress;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.RoleKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Transfers the leadership when an operator asks for it, and before a stop. {@link #request} is for any thread, the
 * rest is confined to the raft loop.
 */
final class TransferRequests {

    /** In place of a member's id, which is never 0: whoever can take over soonest. */
    static final long MOST_ADVANCED = 0;

    private static final int REQUESTS = 16;

    /** The core gives a transfer up after one election timeout; the election may take another. */
    private static final int TIMEOUT_ELECTIONS = 2;

    private record Request(long toMemberId, TransferCallback callback) {}

    private record Pending(Request request, long deadlineTick) {}

    private final NodeConfig config;
    private final RaftCore core;
    private final BoundedQueue<Request> queue = new BoundedQueue<>(REQUESTS);
    private final List<Pending> pending = new ArrayList<>();
    private long ticks;

    /** 0 if nobody. */
    private final AtomicLong preferred = new AtomicLong();

    /** Likewise. */
    private final AtomicLong heir = new AtomicLong();

    private volatile List<Long> excluded = List.of();
    /** 0 until a stop has begun. */
    private long stopDeadlineTick;

    TransferRequests(NodeConfig config, RaftCore core) {
        this.config = config;
        this.core = core;
    }

    void request(long toMemberId, TransferCallback callback) {
        EtcdError refusal = queue.offer(new Request(toMemberId, callback));
        if (refusal != null) {
            callback.fail(refusal);
        }
    }

    /** Any thread. */
    void prefer(long memberId) {
        preferred.set(memberId);
    }

    /** Any thread. */
    void resignTo(long memberId) {
        heir.set(memberId);
    }

    /** Any thread. Takes effect with the next step. */
    void exclude(List<Long> memberIds) {
        excluded = memberIds;
    }

    boolean hasWork() {
        return !queue.isEmpty() || preferred.get() != 0 || heir.get() != 0;
    }

    void begin() {
        core.excludeSuccessors(excluded);
        if (preferred.get() != 0) {
            core.yieldLeadership(preferred.getAndSet(0), LeadershipMove.BROKEN_LINK);
        }
        if (heir.get() != 0) {
            core.resignTo(heir.getAndSet(0));
        }
        for (Request next = queue.poll(); next != null; next = queue.poll()) {
            begin(next);
        }
    }

    private void begin(Request request) {
        if (core.role() != RoleKind.LEADER) {
            request.callback.fail(EtcdError.NOT_LEADER);
        } else if (request.toMemberId == MOST_ADVANCED) {
            if (core.progress().stream().anyMatch(member -> !member.isLearner() && member.recentlyActive())
                    && transferToMostAdvanced()) {
                pending.add(new Pending(request, ticks + config.electionTicks()));
            } else {
                request.callback.fail(EtcdError.BAD_LEADER_TRANSFEREE);
            }
        } else if (request.toMemberId == core.leaderId()) {
            request.callback.transferred();
        } else if (!core.transferLeadership(request.toMemberId, LeadershipMove.REQUESTED)) {
            request.callback.fail(EtcdError.BAD_LEADER_TRANSFEREE);
        } else {
            pending.add(new Pending(request, ticks + (long) TIMEOUT_ELECTIONS * config.electionTicks()));
        }
    }

    /** Tells those whose transfer is done. Called whenever the leader may be another one. */
    void complete() {
        if (pending.isEmpty()) {
            return;
        }
        long leaderId = core.leaderId();
        pending.removeIf(waiting -> {
            boolean done = waiting.request.toMemberId == MOST_ADVANCED
                    ? leaderId != 0 && core.role() != RoleKind.LEADER
                    : waiting.request.toMemberId == leaderId;
            if (done) {
                waiting.request.callback.transferred();
            }
            return done;
        });
    }

    void tick() {
        ticks++;
        pending.removeIf(waiting -> {
            boolean late = waiting.deadlineTick <= ticks;
            if (late) {
                waiting.request.callback.fail(EtcdError.TIMEOUT_LEADER_TRANSFER);
            }
            return late;
        });
    }

    /**
     * Whether a stop may go on. The first time it is asked, a leader begins to transfer the leadership, so that the
     * others need not wait for an election timeout; from then on, whether another member leads or that much time has
     * passed.
     */
    boolean isSettledForStop() {
        if (stopDeadlineTick == 0) {
            stopDeadlineTick = ticks + config.electionTicks();
            return !transferToMostAdvanced();
        }
        boolean transferred = core.leaderId() != 0 && core.role() != RoleKind.LEADER;
        return transferred || ticks >= stopDeadlineTick;
    }

    /**
     * Begins to transfer the leadership to the voter that can take over soonest: it was heard from lately and has most
     * of the log.
     *
     * @return whether there is one, and this member leads
     */
    private boolean transferToMostAdvanced() {
        return core.progress().stream()
                .filter(member -> !member.isLearner())
                .max(Comparator.comparing(MemberProgress::recentlyActive)
                        .thenComparing(MemberProgress::matchIndex)
                        .thenComparing(MemberProgress::memberId))
                .filter(member -> core.transferLeadership(member.memberId(), LeadershipMove.SHUTDOWN))
                .isPresent();
    }

    void close() {
        queue.close();
        for (Request next = queue.take(); next != null; next = queue.take()) {
            next.callback.fail(EtcdError.STOPPED);
        }
        pending.forEach(waiting -> waiting.request.callback.fail(EtcdError.STOPPED));
        pending.clear();
    }
}
