package io.garboard.core.raft;

import io.garboard.core.raft.Message.AppendRequest;
import io.garboard.core.raft.Message.HeartbeatRequest;
import io.garboard.core.raft.Message.ReadIndexResponse;
import io.garboard.core.raft.Message.VoteRequest;
import io.garboard.core.raft.Message.VoteResponse;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Asks for votes and counts the answers.
 *
 * <p>A candidate stands for election in its own new term, for which it has voted for itself (the paper, section 5.2). A
 * pre-candidate asks whether it would win before it does so, and changes neither term nor vote: a member that was cut
 * off does not depose a working leader with its higher term when it comes back (the thesis, section 9.6).
 */
final class CandidateRole extends Role {

    private final boolean preVote;
    private final int electionTicks;
    private final Map<Long, Boolean> votes = new HashMap<>();
    private int ticks;

    /** Null if the leader asked for this election. */
    private final @Nullable LeadershipMove reason;

    CandidateRole(RaftCore core, boolean preVote, @Nullable LeadershipMove reason) {
        super(core);
        this.reason = reason;
        this.preVote = preVote;
        this.electionTicks = core.drawElectionTicks();
    }

    @Override
    RoleKind kind() {
        return preVote ? RoleKind.PRE_CANDIDATE : RoleKind.CANDIDATE;
    }

    /** Counts its own vote and asks the others. With no other voter the election is won here and now. */
    void begin() {
        for (Long voter : core.membership().voters()) {
            if (voter != core.id()) {
                ask(voter);
            }
        }
        count(core.id(), true);
    }

    private void ask(long voter) {
        RaftLog log = core.log();
        long term = preVote ? core.term() + 1 : core.term();
        core.send(new VoteRequest(core.id(), voter, term, preVote, log.lastIndex(), log.lastTerm(), reason == null));
    }

    /** Members that lose their leader at the same moment would split the vote, so their pre-votes settle who stands. */
    @Override
    public void on(VoteRequest request) {
        super.on(request);
        if (!preVote || !request.preVote() || request.term() != core.term() + 1 || core.lacksEntries()) {
            return;
        }
        LogPosition theirs = new LogPosition(request.lastIndex(), request.lastTerm());
        if (theirs.isBefore(core.log().end())) {
            // It ignored this member's request if it still had a leader then.
            if (!votes.containsKey(request.from())) {
                ask(request.from());
            }
        } else if (theirs.equals(core.log().end()) && request.from() < core.id()) {
            core.termState().becomeFollower(core.term(), 0);
        }
    }

    /** The first answer of a member counts. */
    private void count(long memberId, boolean vote) {
        votes.putIfAbsent(memberId, vote);
        if (countOf(true) >= core.votesNeeded()) {
            won();
        } else if (countOf(false) > core.membership().voters().size() - core.votesNeeded()) {
            core.termState().becomeFollower(core.term(), 0);
        }
    }

    private int countOf(boolean vote) {
        int count = 0;
        for (Long voter : core.membership().voters()) {
            count += Boolean.valueOf(vote).equals(votes.get(voter)) ? 1 : 0;
        }
        return count;
    }

    private void won() {
        if (preVote) {
            core.termState().becomeCandidate(false, reason);
        } else {
            if (reason != null && core.membership().voters().size() > 1) {
                core.moved(reason);
            }
            core.termState().becomeLeader();
        }
    }

    @Override
    void tick() {
        if (++ticks >= electionTicks) {
            if (core.isElectable()) {
                core.termState().campaign();
            } else {
                core.termState().becomeFollower(core.term(), 0);
            }
        }
    }

    @Override
    public void on(VoteResponse response) {
        if (response.preVote() == preVote) {
            count(response.from(), response.granted());
        }
    }

    /** Someone else gets its vote only before it has voted for itself, that is, while it merely asks. */
    @Override
    void votedForOther() {
        core.termState().becomeFollower(core.term(), 0);
    }

    @Override
    public void on(AppendRequest request) {
        yieldTo(request);
    }

    @Override
    public void on(HeartbeatRequest request) {
        yieldTo(request);
    }

    @Override
    public void on(ReadIndexResponse response) {
        yieldTo(response);
    }

    /** The term has a leader, so the election is over (the paper, section 5.2). */
    private void yieldTo(Message message) {
        core.termState().becomeFollower(core.term(), message.from());
        core.deliver(message);
    }
}
