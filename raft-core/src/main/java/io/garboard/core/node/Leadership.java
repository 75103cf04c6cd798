package io.garboard.core.node;

/**
 * This member's view of the current term and leader.
 *
 * @param leaderId 0 if no leader is known
 * @param isLeader whether this member is the leader
 */
public record Leadership(long term, long leaderId, boolean isLeader) {

    /** The initial value, before any term or leader is known. */
    static final Leadership NONE = new Leadership(0, 0, false);

    @FunctionalInterface
    public interface Listener {

        /**
         * Reports a new leader or term. Called on the apply loop, between batches and before the first batch committed
         * under the new leadership. Short-lived states may be skipped, so compare terms: the same leader in a later
         * term was deposed in between.
         */
        void leadershipChanged(Leadership leadership);

        /**
         * Reports that this member, as leader, has applied everything committed in earlier terms, so no decision of an
         * earlier leader can still take effect. Called on the apply loop, at most once per term.
         */
        default void caughtUp() {}
    }
}
