package io.garboard.core.raft;

import io.garboard.core.raft.Message.ReadIndexResponse;
import io.garboard.core.raft.Ready.ReadState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The read index requests, local and remote, of one leader's term. Each gets the commit index from a moment after its
 * arrival at which this member was certainly the leader (Raft thesis, section 6.4).
 *
 * <p>No request completes before the term has committed an entry, since the commit index may be too low until then. A
 * majority must also acknowledge a heartbeat sent after the request, which completes all earlier requests too. A
 * follower that forms a quorum with the leader needs no heartbeat: its request confirms the term, but only for that
 * request (ADR 0052). Confined to the thread of {@link RaftCore}.
 */
final class ReadIndexRequests {

    private record Request(long from, long context) {}

    /** A heartbeat round that confirms the leadership for a read. {@code index} is the commit index at its start. */
    private record Round(long id, Request request, long index, Set<Long> confirmedBy) {}

    private final RaftCore core;
    private final Replication replication;
    /** The requests that arrived before the first commit of this term. */
    private final List<Request> early = new ArrayList<>();

    private final ArrayDeque<Round> rounds = new ArrayDeque<>();
    private long lastRoundId;

    ReadIndexRequests(RaftCore core, Replication replication) {
        this.core = core;
        this.replication = replication;
    }

    /** Returns the round ID to send in heartbeats; 0 if no read waits for confirmation. */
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

    /** Starts the requests that were waiting for the first commit of this term. */
    void termCommitted() {
        if (!early.isEmpty()) {
            List<Request> requests = List.copyOf(early);
            early.clear();
            requests.forEach(this::openRound);
        }
    }

    private void openRound(Request request) {
        if (isQuorumWith(request.from)) {
            respond(request, core.log().commitIndex());
            return;
        }
        Set<Long> confirmedBy = new HashSet<>();
        confirmedBy.add(core.id());
        rounds.addLast(new Round(++lastRoundId, request, core.log().commitIndex(), confirmedBy));
        if (!completeConfirmed()) {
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

    /** Records a member's heartbeat response, which confirms round {@code roundId} and all earlier rounds. */
    void confirmed(long roundId, long memberId) {
        for (Round round : rounds) {
            if (round.id <= roundId) {
                round.confirmedBy.add(memberId);
            }
        }
        completeConfirmed();
    }

    /**
     * Completes the requests that a majority has confirmed, and returns whether there were any. A membership change
     * alone can produce such a majority.
     */
    boolean completeConfirmed() {
        Membership membership = core.membership();
        int quorum = core.witness().confirmsReads() ? 1 : membership.quorum();
        long upTo = 0;
        for (Round round : rounds) {
            if (membership.voters().stream().filter(round.confirmedBy::contains).count() >= quorum) {
                upTo = round.id;
            }
        }
        while (!rounds.isEmpty() && rounds.getFirst().id <= upTo) {
            Round round = rounds.removeFirst();
            respond(round.request, round.index);
        }
        return upTo != 0;
    }

    private void respond(Request request, long index) {
        if (request.from == core.id()) {
            core.readReady(new ReadState(request.context, index));
        } else {
            core.send(new ReadIndexResponse(core.id(), request.from, core.term(), request.context, index));
        }
    }
}
