package io.garboard.core.raft;

import io.garboard.core.raft.Message.TimeoutNow;
import java.util.List;

/**
 * A leader's transfer of the leadership to another voter (the thesis, section 3.10): nothing is proposed meanwhile, and
 * as soon as the successor has the whole log it is told to stand for election. Given up after an election timeout.
 *
 * <p>Confined to the core's thread. Invariant: the successor is a voter, and not this member.
 */
final class LeadershipTransfer {

    private final RaftCore core;
    private final Replication replication;
    /** 0 if nobody. */
    private long successorId;

    private int ticks;
    private int attempts;
    private LeadershipMove reason = LeadershipMove.REQUESTED;

    LeadershipTransfer(RaftCore core, Replication replication) {
        this.core = core;
        this.replication = replication;
    }

    boolean isUnderWay() {
        return successorId != 0;
    }

    LeadershipMove reason() {
        return reason;
    }

    /** Whether it was begun. */
    boolean begin(long toMemberId, LeadershipMove why) {
        if (toMemberId == core.id() || !core.membership().isVoter(toMemberId)) {
            return false;
        }
        successorId = toMemberId;
        reason = why;
        ticks = 0;
        complete();
        return true;
    }

    /** To the voter with the longest log, then to the next, if nobody has taken it so far. */
    void beginWithNext() {
        List<Long> others = replication.votersByMatch();
        if (!others.isEmpty()) {
            var unused = begin(others.get(attempts++ % others.size()), LeadershipMove.APPLY_STALLED);
        }
    }

    void tick() {
        if (successorId != 0 && ++ticks >= core.config().electionTicks()) {
            successorId = 0;
        }
    }

    void membershipChanged() {
        if (!core.membership().isVoter(successorId)) {
            successorId = 0;
        }
    }

    /** The successor may have everything now. */
    void complete() {
        Progress progress = successorId == 0 ? null : replication.progress(successorId);
        if (progress != null
                && progress.match() == core.log().lastIndex()
                && (reason != LeadershipMove.SLOW_DISK || replication.hasQuorumOfWorkingDisks())) {
            core.send(new TimeoutNow(core.id(), successorId, core.term()));
        }
    }
}
