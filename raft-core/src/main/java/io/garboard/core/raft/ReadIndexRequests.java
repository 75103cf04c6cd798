package io.garboard.core.raft;

import io.garboard.core.raft.Message.ReadIndexResponse;
import io.garboard.core.raft.Ready.ReadState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The read index requests of a leader's term, those of other members included: each gets the commit index of a moment after
 * it came, at which this member certainly led (the thesis, section 6.4).
 *
 * <p>Confined to the core's thread. Invariants: no request is answered before the term has committed an entry of its own,
 * since until then the commit index may be too low; nor before a majority has answered a heartbeat that was sent after it.
 * All that wait when a majority answers a later one's heartbeat are answered with it. A follower that forms a quorum with the
 * leader needs no heartbeat, since its request confirms the term, but only for itself (ADR 0052).
 */
final class ReadIndexRequests {

    private record Request(long from, long context) {}

    /** @param index the commit index when it was opened */
    private record Round(long id, Request request, long index, Set<Long> confirmedBy) {}

    private final RaftCore core;
    private final Replication replication;
    /** From before the first commit of this term. */
    private final List<Request> early = new ArrayList<>();

    private final ArrayDeque<Round> rounds = new ArrayDeque<>();
    private long lastRoundId;

    ReadIndexRequests(RaftCore core, Replication replication) {
        this.core = core;
        this.replication = replication;
    }

    /** What heartbeats carry; 0 if nothing waits for their answers. */
    long latestRoundId() {
        return rounds.isEmpty() ? 0 : lastRoundId;
    }

    /** @param termCommitted whether an entry of this term is committed */
    void add(long from, long context, boolean termCommitted) {
        Request request = new Request(from, context);
        if (termCommitted) {
            openRound(request);
        } else {
            early.add(request);
        }
    }

    /** An entry of this term was committed. */
    void termCommitted() {
        if (!early.isEmpty()) {
            List<Request> requests = List.copyOf(early);
            early.clear();
            requests.forEach(this::openRound);
        }
    }

    private void openRound(Request request) {
        if (isQuorumWith(request.from)) {
            answer(request, core.log().commitIndex());
            return;
        }
        Set<Long> confirmedBy = new HashSet<>();
        confirmedBy.add(core.id());
        rounds.addLast(new Round(++lastRoundId, request, core.log().commitIndex(), confirmedBy));
        if (!answerConfirmed()) {
            replication.heartbeat(latestRoundId());
        }
    }

    private boolean isQuorumWith(long follower) {
        Membership membership = core.membership();
        return follower != core.id()
                && membership.isVoter(follower)
                && membership.isVoter(core.id())
                && membership.quorum() <= 2;
    }

    /** A member answered the heartbeat that carried {@code roundId}: it confirms that round and all before it. */
    void confirmed(long roundId, long memberId) {
        for (Round round : rounds) {
            if (round.id <= roundId) {
                round.confirmedBy.add(memberId);
            }
        }
        answerConfirmed();
    }

    /**
     * Answers the requests that a majority of the membership stands behind, which may be there already when it changes.
     *
     * @return whether there were any
     */
    boolean answerConfirmed() {
        Membership membership = core.membership();
        long upTo = 0;
        for (Round round : rounds) {
            if (membership.voters().stream().filter(round.confirmedBy::contains).count() >= membership.quorum()) {
                upTo = round.id;
            }
        }
        while (!rounds.isEmpty() && rounds.getFirst().id <= upTo) {
            Round round = rounds.removeFirst();
            answer(round.request, round.index);
        }
        return upTo != 0;
    }

    private void answer(Request request, long index) {
        if (request.from == core.id()) {
            core.readReady(new ReadState(request.context, index));
        } else {
            core.send(new ReadIndexResponse(core.id(), request.from, core.term(), request.context, index));
        }
    }
}
