package io.garboard.backup;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Tracks when a periodic action is due. Setting the clock back makes it due at once. Not thread-safe. */
final class Interval {

    private @Nullable Instant begin;

    boolean isOver(Duration length, Instant now) {
        Instant last = begin;
        return last == null || now.isBefore(last) || !last.plus(length).isAfter(now);
    }

    void begin(Instant now) {
        begin = now;
    }

    /** Ends the interval early, so that {@link #isOver} returns true. */
    void end() {
        begin = null;
    }
}
