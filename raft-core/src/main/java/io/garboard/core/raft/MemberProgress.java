package io.garboard.core.raft;

/**
 * The leader's view of another member's replication progress.
 *
 * @param matchIndex the index up to which the member's log is known to match the leader's
 * @param recentlyActive whether the member responded in the current or the previous election timeout interval
 * @param silentTicks the ticks since the member last responded
 */
public record MemberProgress(
        long memberId, boolean isLearner, long matchIndex, boolean recentlyActive, long silentTicks, State state) {

    /** The leader's replication mode for the member. */
    public enum State {
        /** The leader does not know where the logs match, and sends one message at a time. */
        PROBE,
        /** The logs match, and the leader pipelines messages without waiting for responses. */
        REPLICATE,
        /** The leader no longer has the entries that the member lacks, so the member needs a snapshot. */
        SNAPSHOT
    }
}
