package io.garboard.core.disk;

/**
 * The time spent in WAL writes, including their fsyncs, since the member started.
 *
 * @param slowTotalNanos the total duration of slow writes, which are those over 100 ms
 * @param runningNanos how long the current write has been running; 0 if there is none
 * @param slowNanos the duration of the last slow write
 * @param slowAgoNanos the time since the last slow write finished
 */
public record WalFsyncs(long totalNanos, long slowTotalNanos, long runningNanos, long slowNanos, long slowAgoNanos) {
    public static final WalFsyncs NONE = new WalFsyncs(0, 0, 0, 0, 0);

    /**
     * Returns the duration of the running WAL write, or that of the last slow write if it took longer and ended within
     * the last {@code periodNanos}. Returns 0 if there is neither.
     */
    public long slowWithin(long periodNanos) {
        return Math.max(runningNanos, slowAgoNanos <= periodNanos ? slowNanos : 0);
    }
}
