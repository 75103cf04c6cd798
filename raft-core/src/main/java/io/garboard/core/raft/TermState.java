package io.garboard.core.raft;

import static io.garboard.core.raft.InvariantViolation.check;

import io.garboard.core.raft.Message.AppendResponse;
import io.garboard.core.raft.Message.VoteRequest;
import io.garboard.core.raft.Message.VoteResponse;
import org.jspecify.annotations.Nullable;

/**
 * This member's term, vote and role. Makes every role transition (Raft paper, figure 4), and checks each message's term
 * before the role sees the message (section 5.1).
 *
 * <p>Confined to the thread of {@link RaftCore}. Invariants: the term never decreases; there is at most one vote per
 * term; a new term starts without a vote or, for a candidate, with a vote for itself.
 */
final class TermState {

    private final RaftCore core;
    private long term;
    private long votedFor;
    private Role role;

    TermState(RaftCore core, HardState onDisk) {
        this.core = core;
        this.term = onDisk.term();
        this.votedFor = onDisk.votedFor();
        this.role = new FollowerRole(core, 0);
    }

    long term() {
        return term;
    }

    /** Returns the member that got this member's vote in the current term, or 0 if none did. */
    long votedFor() {
        return votedFor;
    }

    Role role() {
        return role;
    }

    void voteFor(long memberId) {
        check(votedFor == 0 || votedFor == memberId, "two votes in term " + term);
        votedFor = memberId;
    }

    // ---- roles ----

    /** @param leaderId 0 if unknown */
    void becomeFollower(long newTerm, long leaderId) {
        check(newTerm >= term, "term " + newTerm + " after " + term);
        if (newTerm > term) {
            term = newTerm;
            votedFor = 0;
        }
        if (role instanceof LeaderRole leader) {
            leader.deposed();
        }
        role = new FollowerRole(core, leaderId);
    }

    /**
     * Starts an election. A pre-vote comes first if it is enabled (Raft thesis, section 9.6), or if this member has
     * lost entries, since it then needs extra votes and would rarely win.
     */
    void campaign() {
        becomeCandidate(core.config().preVote() || core.lacksEntries(), LeadershipMove.ELECTION_TIMEOUT);
    }

    /** Starts an election or a pre-vote. {@code reason} is null if the leader requested the election. */
    void becomeCandidate(boolean preVote, @Nullable LeadershipMove reason) {
        if (!preVote) {
            term++;
            votedFor = core.id();
        }
        CandidateRole candidate = new CandidateRole(core, preVote, reason);
        role = candidate;
        candidate.begin();
    }

    void becomeLeader() {
        LeaderRole leader = new LeaderRole(core);
        role = leader;
        leader.begin();
    }

    // ---- messages ----

    /**
     * Returns whether to pass the message to the role. A higher term makes this member a follower, except in pre-vote
     * requests, granted pre-votes and ignored vote requests. A message of a lower term is dropped, or rejected so that
     * its sender learns the term.
     */
    boolean admit(Message message) {
        if (message.term() > term) {
            return admitHigherTerm(message);
        }
        if (message.term() < term) {
            rejectLowerTerm(message);
            return false;
        }
        return true;
    }

    private boolean admitHigherTerm(Message message) {
        if (message instanceof VoteRequest request) {
            if (role.hasFreshLeader() && !request.transfer()) {
                // Ignore the request: a partitioned or removed member must not disrupt a working leader.
                core.recordVoteRefusal(request, VoteRefusal.Reason.HAS_LEADER);
                return false;
            }
            if (request.preVote()) {
                return true;
            }
        }
        if (message instanceof VoteResponse response && response.preVote() && response.granted()) {
            return true;
        }
        becomeFollower(message.term(), message.isFromLeader() ? message.from() : 0);
        return true;
    }

    private void rejectLowerTerm(Message message) {
        if (message.isFromLeader()) {
            // The sender is a stale leader. The higher term in this response makes it step down.
            core.send(new AppendResponse(core.id(), message.from(), term, false, 0, 0, 0));
        } else if (message instanceof VoteRequest request) {
            core.recordVoteRefusal(request, VoteRefusal.Reason.STALE_TERM);
            if (request.preVote()) {
                core.send(new VoteResponse(core.id(), request.from(), term, true, false));
            }
        }
    }
}
