package io.garboard.core.raft;

import io.garboard.core.raft.Message.AppendRequest;
import io.garboard.core.raft.Message.AppendResponse;
import io.garboard.core.raft.Message.CommitNotice;
import io.garboard.core.raft.Message.HeartbeatRequest;
import io.garboard.core.raft.Message.HeartbeatResponse;
import io.garboard.core.raft.Message.ProposalDropped;
import io.garboard.core.raft.Message.ProposeRequest;
import io.garboard.core.raft.Message.ReadIndexRequest;
import io.garboard.core.raft.Message.ReadIndexResponse;
import io.garboard.core.raft.Message.SnapshotReady;
import io.garboard.core.raft.Message.TimeoutNow;
import io.garboard.core.raft.Message.VoteRequest;
import io.garboard.core.raft.Message.VoteResponse;
import io.garboard.core.raft.Ready.ReadState;

/**
 * What a member does in its role: one subclass a role, one method a message. A role lives until the core takes on the next
 * one, even if that is of the same kind. What only a leader can do is in {@link LeaderRole} alone.
 *
 * <p>Messages reach a role only in its own term; {@link TermState} sees to that. A message that does not concern a role is
 * dropped: the sender asks again.
 */
abstract class Role implements Message.Handler {

    final RaftCore core;

    Role(RaftCore core) {
        this.core = core;
    }

    abstract RoleKind kind();

    abstract void tick();

    /** Who leads; 0 if unknown. */
    long leaderId() {
        return 0;
    }

    /**
     * Whether a leader was heard of so lately that a candidate should not stand against it (the paper, section 6;
     * the thesis, section 4.2.3).
     */
    boolean hasFreshLeader() {
        return false;
    }

    /** Whether it will be answered by a {@link ReadState}, unless messages are lost. */
    boolean readIndex(long context) {
        return false;
    }

    /** The log begins after a snapshot now. */
    void installed() {}

    /** A member votes in any role: at most once a term, and only for a log as good as its own (section 5.4.1). */
    @Override
    public void on(VoteRequest request) {
        boolean mayVote = core.termState().votedFor() == request.from()
                || (core.termState().votedFor() == 0 && leaderId() == 0)
                || (request.preVote() && request.term() > core.term());
        boolean granted = mayVote && core.isUpToDate(new LogPosition(request.lastIndex(), request.lastTerm()));
        if (granted && !request.preVote()) {
            core.termState().voteFor(request.from());
            votedForOther();
        } else if (!granted) {
            core.refused(request, refusalReason(request, mayVote));
        }
        long term = granted ? request.term() : core.term();
        core.send(new VoteResponse(core.id(), request.from(), term, request.preVote(), granted));
    }

    private VoteRefusal.Reason refusalReason(VoteRequest request, boolean mayVote) {
        if (!mayVote) {
            return leaderId() == 0 ? VoteRefusal.Reason.ALREADY_VOTED : VoteRefusal.Reason.HAS_LEADER;
        }
        LogPosition end = new LogPosition(request.lastIndex(), request.lastTerm());
        return end.isBefore(core.log().end()) ? VoteRefusal.Reason.STALE_LOG : VoteRefusal.Reason.LOST_ENTRIES;
    }

    /** A real vote was given away. */
    void votedForOther() {}

    @Override
    public void on(VoteResponse response) {}

    @Override
    public void on(AppendRequest request) {}

    @Override
    public void on(AppendResponse response) {}

    @Override
    public void on(CommitNotice notice) {}

    @Override
    public void on(HeartbeatRequest request) {}

    @Override
    public void on(HeartbeatResponse response) {}

    @Override
    public void on(ReadIndexRequest request) {}

    @Override
    public void on(ReadIndexResponse response) {}

    @Override
    public void on(TimeoutNow request) {}

    @Override
    public void on(ProposeRequest message) {}

    @Override
    public void on(ProposalDropped message) {}

    @Override
    public void on(SnapshotReady message) {}
}
