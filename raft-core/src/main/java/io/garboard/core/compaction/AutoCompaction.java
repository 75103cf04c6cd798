package io.garboard.core.compaction;

import java.time.Duration;
import java.util.ArrayDeque;

/**
 * Decides when to compact and at which revision; the caller proposes the compaction. Confined to one thread.
 *
 * <p>Source: etcd's {@code server/etcdserver/api/v3compactor}.
 */
public interface AutoCompaction {

    /** Returned by {@link #tick} when no compaction is due. */
    long NONE = 0;

    /** Returns the interval at which to call {@link #tick}. */
    Duration interval();

    /**
     * Samples the current revision, and decides whether a compaction is due.
     *
     * @param nowNanos the time on a monotonic clock
     * @return the revision to compact at, or {@link #NONE}
     */
    long tick(long nowNanos, long currentRevision);

    /** Reports the last compaction's outcome: true if it succeeded or was already done, false to have it retried. */
    void finished(boolean done);

    static AutoCompaction off() {
        return new AutoCompaction() {
            @Override
            public Duration interval() {
                return Duration.ofHours(1);
            }

            @Override
            public long tick(long nowNanos, long currentRevision) {
                return NONE;
            }

            @Override
            public void finished(boolean done) {}
        };
    }

    /**
     * Retains the history of a fixed period. Samples the revision ten times per compaction interval and, once the
     * period has passed, compacts at the oldest sample.
     *
     * <p>The compaction interval is the period, but at most an hour. A failed compaction is retried at the next sample.
     */
    final class Periodic implements AutoCompaction {

        private static final Duration INTERVAL_MAX = Duration.ofHours(1);
        private static final int SAMPLES_PER_INTERVAL = 10;

        private final Duration sampleInterval;
        private final long compactIntervalNanos;
        private final long periodNanos;
        private final int samplesMax;
        private final ArrayDeque<Long> samples = new ArrayDeque<>();
        private boolean started;
        private long lastSuccessNanos;
        private long pendingNanos;
        private long lastRevision;
        private long proposed;
        private long waitNanos;

        /** Creates a policy that keeps the history of {@code period} readable. The period must be at least 1 ms. */
        public Periodic(Duration period) {
            if (period.toMillis() < 1) {
                throw new IllegalArgumentException("compaction period: " + period + " (expected: >= 1ms)");
            }
            Duration compactInterval = period.compareTo(INTERVAL_MAX) > 0 ? INTERVAL_MAX : period;
            this.sampleInterval = compactInterval.dividedBy(SAMPLES_PER_INTERVAL);
            this.compactIntervalNanos = compactInterval.toNanos();
            this.periodNanos = period.toNanos();
            this.samplesMax = (int) (period.toNanos() / sampleInterval.toNanos()) + 1;
            this.waitNanos = periodNanos;
        }

        @Override
        public Duration interval() {
            return sampleInterval;
        }

        @Override
        public long tick(long nowNanos, long currentRevision) {
            if (!started) {
                started = true;
                lastSuccessNanos = nowNanos;
            }
            samples.add(currentRevision);
            if (samples.size() > samplesMax) {
                samples.remove();
            }
            if (nowNanos - lastSuccessNanos < waitNanos) {
                return NONE;
            }
            long target = samples.getFirst();
            if (target == lastRevision) {
                return NONE;
            }
            proposed = target;
            pendingNanos = nowNanos;
            return target;
        }

        @Override
        public void finished(boolean done) {
            if (done) {
                lastRevision = proposed;
                lastSuccessNanos = pendingNanos;
                waitNanos = compactIntervalNanos;
            }
        }
    }

    /** Retains a fixed number of revisions, and compacts older ones every five minutes. */
    final class Revision implements AutoCompaction {

        private static final Duration INTERVAL = Duration.ofMinutes(5);

        private final long retainedRevisions;
        private long last;
        private long proposed;

        /** Creates a policy that keeps the given number of revisions readable. The number must be at least 1. */
        public Revision(long retainedRevisions) {
            if (retainedRevisions < 1) {
                throw new IllegalArgumentException("retained revisions: " + retainedRevisions + " (expected: >= 1)");
            }
            this.retainedRevisions = retainedRevisions;
        }

        @Override
        public Duration interval() {
            return INTERVAL;
        }

        @Override
        public long tick(long nowNanos, long currentRevision) {
            long target = currentRevision - retainedRevisions;
            if (target <= 0 || target == last) {
                return NONE;
            }
            proposed = target;
            return target;
        }

        @Override
        public void finished(boolean done) {
            if (done) {
                last = proposed;
            }
        }
    }
}
