package io.garboard.core.raft;

import static io.garboard.core.raft.InvariantViolation.check;

import io.garboard.core.raft.Message.AppendResponse;
import io.garboard.core.raft.Message.VoteRequest;
import io.garboard.core.raft.Message.VoteResponse;
import org.jspecify.annotations.Nullable;

/**
 * The term this member is in, whom it has voted for in it, and its role. Every change of role goes through here (the paper,
 * figure 4), and every message, for what terms do to it before the role sees it (section 5.1).
 *
 * <p>Confined to the core's thread. Invariants: the term never falls; at most one vote a term; a new term begins with a
 * vote to give away or, for a candidate, with the own one.
 */
final class TermState {

    private final RaftCore core;
    private long term;
    private long votedFor;
    private Role role;

    /** Takes up where the disk says, as a follower. */
    TermState(RaftCore core, HardState onDisk) {
        this.core = core;
        this.term = onDisk.term();
        this.votedFor = onDisk.votedFor();
        this.role = new FollowerRole(core, 0);
    }

    long term() {
        return term;
    }

    /** 0 if nobody. */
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
     * Asks first who would vote for this member, if pre-votes are on (the thesis, section 9.6), or if it needs more votes than
     * others and would rarely win.
     */
    void campaign() {
        becomeCandidate(core.config().preVote() || core.lacksEntries(), LeadershipMove.ELECTION_TIMEOUT);
    }

    /**
     * Begins an election, or asks whether it could be won.
     *
     * @param reason null if the leader itself asked for it
     */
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
     * Whether the message is of the current term now, or concerns a term that is only asked about. A later term makes a
     * follower of anyone; an earlier one is answered so that its sender finds out, or dropped.
     */
    boolean admit(Message message) {
        if (message.term() > term) {
            return admitLater(message);
        }
        if (message.term() < term) {
            answerEarlier(message);
            return false;
        }
        return true;
    }

    private boolean admitLater(Message message) {
        if (message instanceof VoteRequest request) {
            if (role.hasFreshLeader() && !request.transfer()) {
                // A member that does not hear the leader, or was removed, must not disturb those that do.
                core.refused(request, VoteRefusal.Reason.HAS_LEADER);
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

    private void answerEarlier(Message message) {
        if (message.isFromLeader()) {
            // A leader that came back: our term deposes it.
            core.send(new AppendResponse(core.id(), message.from(), term, false, 0, 0, 0));
        } else if (message instanceof VoteRequest request) {
            core.refused(request, VoteRefusal.Reason.STALE_TERM);
            if (request.preVote()) {
                core.send(new VoteResponse(core.id(), request.from(), term, true, false));
            }
        }
    }
}
