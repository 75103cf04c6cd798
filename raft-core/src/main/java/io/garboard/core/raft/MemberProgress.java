package io.garboard.core.raft;

/**
 * What the leader knows of another member.
 *
 * @param matchIndex up to where its log is known to equal the leader's
 * @param recentlyActive whether it was heard from since the leader last checked that it has a majority
 * @param silentTicks since it was last heard from
 */
public record MemberProgress(
        long memberId, boolean isLearner, long matchIndex, boolean recentlyActive, long silentTicks, State state) {

    /** How the leader brings the member's log up to its own. */
    public enum State {
        /** It is not known where the logs agree: one message at a time. */
        PROBE,
        /** They agree: messages are sent ahead of their answers. */
        REPLICATE,
        /** The entries that the member lacks are gone: it needs a snapshot. */
        SNAPSHOT
    }
}
