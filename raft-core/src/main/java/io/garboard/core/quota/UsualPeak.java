package io.garboard.core.quota;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The median of a figure's peaks in the last hour's periods. Confined to one thread. */
final class UsualPeak {
    private static final int PERIODS = 12;

    /** The zeros keep one incident from being the median. */
    private final Deque<Long> peaks = new ArrayDeque<>(List.of(0L, 0L));

    private long peak;

    /** Takes a reading, and returns how far it is below the usual peak. */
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
