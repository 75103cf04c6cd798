package io.garboard.core.apply;

import java.time.Duration;

/**
 * How often the apply loop commits rows and deletes compacted ones, between batches.
 *
 * @param commitInterval the longest that pending rows wait for a backend commit ({@code --backend-batch-interval})
 * @param commitsEarly whether metadata and larger batches skip that interval; false if the flag sets it
 * @param compactionRows rows that one step of a compaction looks at ({@code --compaction-batch-limit})
 * @param compactionPause rest between two steps ({@code --compaction-sleep-interval})
 * @param checkpointRows how many new rows are worth a checkpoint of the key index
 */
public record ApplyConfig(
        Duration commitInterval,
        boolean commitsEarly,
        int compactionRows,
        Duration compactionPause,
        int checkpointRows) {

    /** Compacts at etcd's pace, and checkpoints once startup would need about half a second for the new rows. */
    public static final ApplyConfig DEFAULT =
            new ApplyConfig(Duration.ofSeconds(5), true, 1000, Duration.ofMillis(10), 100_000);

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
