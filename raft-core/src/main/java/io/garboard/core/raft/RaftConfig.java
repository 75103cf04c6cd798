package io.garboard.core.raft;

/**
 * The settings of a {@link RaftCore}. Time is counted in ticks; one tick is the heartbeat interval.
 *
 * @param memberId this member's ID, which must not be 0
 * @param electionTicks the election timeout. A follower normally campaigns after a random one to two timeouts without a
 *     leader, and a leader steps down after one without a majority
 * @param preVote whether a pre-vote precedes an election (Raft thesis, section 9.6)
 * @param appendBytesMax the most entry bytes in one message; a single larger entry is still sent
 * @param inflightAppendsMax the most unacknowledged append requests for one follower
 * @param inflightBytesMax the unacknowledged entry bytes at which sending to a follower, and reading for it, pauses
 */
public record RaftConfig(
        long memberId,
        int electionTicks,
        boolean preVote,
        long appendBytesMax,
        int inflightAppendsMax,
        long inflightBytesMax) {

    public RaftConfig {
        if (memberId == 0) {
            throw new IllegalArgumentException("memberId: 0 (expected: any other)");
        }
        if (electionTicks < 2) {
            throw new IllegalArgumentException("electionTicks: " + electionTicks + " (expected: >= 2)");
        }
        if (appendBytesMax < 1) {
            throw new IllegalArgumentException("appendBytesMax: " + appendBytesMax + " (expected: >= 1)");
        }
        if (inflightAppendsMax < 1 || inflightBytesMax < 1) {
            throw new IllegalArgumentException("inflightAppendsMax: " + inflightAppendsMax + ", inflightBytesMax: "
                    + inflightBytesMax + " (expected: >= 1)");
        }
    }

    public static RaftConfig of(long memberId, int electionTicks, boolean preVote) {
        return new RaftConfig(memberId, electionTicks, preVote, 1 << 20, 256, 4 << 20);
    }
}
