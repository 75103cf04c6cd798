package io.garboard.core.raft;

/**
 * Limits how often a member gives up the leadership because of a slow disk or a broken link. Every new leader restarts
 * all lease TTLs, so intermittent faults must not cause a steady stream of leader changes. The wait doubles with each
 * change, and resets after a long period without one.
 */
final class YieldBackoff {

    private static final int FIRST_WAIT_ELECTIONS = 30;
    private static final int CALM_ELECTIONS = 600;

    private final long electionTicks;

    /** The ticks to wait before giving up the leadership again; 0 until the first time. */
    private long waitTicks;

    private long ticksSinceYield;

    YieldBackoff(int electionTicks) {
        this.electionTicks = electionTicks;
    }

    void tick() {
        ticksSinceYield++;
    }

    boolean allowsYield() {
        return ticksSinceYield >= waitTicks;
    }

    void yielded() {
        boolean calm = waitTicks == 0 || ticksSinceYield >= waitTicks + CALM_ELECTIONS * electionTicks;
        waitTicks = calm ? FIRST_WAIT_ELECTIONS * electionTicks : 2 * waitTicks;
        ticksSinceYield = 0;
    }
}
