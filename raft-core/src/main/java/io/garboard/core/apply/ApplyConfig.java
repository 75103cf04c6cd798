package io.garboard.core.apply;

import java.time.Duration;

/**
 * Configures the apply loop's work between batches: backend commits, compaction, and saving the key index.
 *
 * @param commitInterval how long pending rows wait before a backend commit is due ({@code --backend-batch-interval})
 * @param commitsEarly whether metadata and larger batches are committed sooner; false if the flag sets the interval
 * @param compactionRows the number of rows that one compaction step examines ({@code --compaction-batch-limit})
 * @param compactionPause the pause between two compaction steps ({@code --compaction-sleep-interval})
 * @param checkpointRows the number of new rows that triggers a checkpoint of the key index
 */
public record ApplyConfig(
        Duration commitInterval,
        boolean commitsEarly,
        int compactionRows,
        Duration compactionPause,
        int checkpointRows) {

    /** The defaults: compact at etcd's pace, and save the key index when new rows would add about 0.5 s to startup. */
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
     * Returns the interval between compaction steps: 1.5 times the configured pause, because a step in etcd takes about
     * half as long as the pause. Steps here are much shorter and run mostly on other threads, but still compete with
     * requests for CPU. With the pause alone, compaction would run faster than etcd's and slow down puts.
     */
    long compactionIntervalNanos() {
        return compactionPause.toNanos() * 3 / 2;
    }
}
