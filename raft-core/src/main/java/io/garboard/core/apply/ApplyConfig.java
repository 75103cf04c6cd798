package io.garboard.core.apply;

import java.time.Duration;

/**
 * How often the apply loop commits rows and deletes compacted ones, between batches.
 *
 * @param commitInterval once they have waited so long, pending rows go down to the engine ({@code
 *     --backend-batch-interval})
 * @param compactionRows rows that one step of a compaction looks at ({@code --compaction-batch-limit})
 * @param compactionPause rest between two steps ({@code --compaction-sleep-interval})
 * @param checkpointRows how many new rows are worth a checkpoint of the key index
 */
public record ApplyConfig(Duration commitInterval, int compactionRows, Duration compactionPause, int checkpointRows) {

    /** etcd's 100 ms, 1000 rows, which take about a millisecond, and 10 ms of rest. */
    public static final ApplyConfig DEFAULT = new ApplyConfig(Duration.ofMillis(100), 1000, Duration.ofMillis(10));

    /** Checkpoints once startup would need about half a second for the new rows. */
    public ApplyConfig(Duration commitInterval, int compactionRows, Duration compactionPause) {
        this(commitInterval, compactionRows, compactionPause, 100_000);
    }

    public ApplyConfig {
        if (commitInterval.isNegative() || commitInterval.isZero()) {
            throw new IllegalArgumentException("commitInterval: " + commitInterval + " (expected: > 0)");
        }
        if (compactionRows < 1 || compactionPause.isNegative()) {
            throw new IllegalArgumentException("compactionRows: " + compactionRows + ", compactionPause: "
                    + compactionPause + " (expected: >= 1, >= 0)");
        }
    }

    /**
     * From one step of a compaction to the next. A step takes etcd half as long as it rests, with all requests waiting.
     * Here others do most of it, in a fraction of that, on processors that those who serve want too: with the rest alone a
     * compaction would be through sooner than etcd's, and puts would pay for it.
     */
    long compactionIntervalNanos() {
        return compactionPause.toNanos() * 3 / 2;
    }
}
