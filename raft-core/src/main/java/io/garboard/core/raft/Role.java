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
 * A member's behavior in one Raft role, with one method for each message type. Every transition creates a new instance,
 * even if the kind of role stays the same. Operations of the leader exist only in {@link LeaderRole}.
 *
 * <p>{@link TermState} passes on only pre-votes and messages of the current term. A role drops messages that do not
 * concern it, and the sender retries.
 */
abstract class Role implements Message.Handler {

    final RaftCore core;

    Role(RaftCore core) {
        this.core = core;
    }

    abstract RoleKind kind();

    abstract void tick();

    /** Returns the leader's ID, or 0 if it is unknown. */
    long leaderId() {
        return 0;
    }

    /**
     * Returns whether a leader was heard from so recently that vote requests should be ignored (Raft paper, section 6;
     * Raft thesis, section 4.2.3).
     */
    boolean hasFreshLeader() {
        return false;
    }

    /** Requests a read index, which arrives as a {@link ReadState}. Returns false if there is no leader to ask. */
    boolean readIndex(long context) {
        return false;
    }

    /** Called after a snapshot has been installed, and the log reset to start after it. */
    void snapshotInstalled() {}

    /** Grants at most one vote per term, and only for a log at least as up to date (Raft paper, section 5.4.1). */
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
            core.recordVoteRefusal(request, refusalReason(request, mayVote));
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

    /** Called when this member has granted a vote to another member. Not called for a pre-vote. */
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
