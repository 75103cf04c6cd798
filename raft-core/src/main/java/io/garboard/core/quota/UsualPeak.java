package io.garboard.core.quota;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Tracks the median of a value's peaks in the last 12 compaction periods, about an hour. Confined to one thread. */
final class UsualPeak {
    private static final int PERIODS = 12;

    /** The peaks of past periods. Starts with two zeros, so that a single spike cannot become the median. */
    private final Deque<Long> peaks = new ArrayDeque<>(List.of(0L, 0L));

    private long peak;

    /** Records a sample, and returns how far it is below the usual peak; 0 if it is not below. */
    long observe(long bytes) {
        peak = Math.max(peak, bytes);
        return Math.max(0, peaks.stream().sorted().toList().get((peaks.size() - 1) / 2) - bytes);
    }

    void endPeriod() {
        peaks.add(peak);
        peak = 0;
        if (peaks.size() > PERIODS) {
            peaks.remove();
        }
    }
}
