package io.garboard.backup;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Since something was done last. If the clock is put back meanwhile, it is due, rather than late. Confined to one
 * thread.
 */
final class Interval {

    private @Nullable Instant begin;

    boolean isOver(Duration length, Instant now) {
        Instant last = begin;
        return last == null || now.isBefore(last) || !last.plus(length).isAfter(now);
    }

    void begin(Instant now) {
        begin = now;
    }

    /** It is due at once. */
    void end() {
        begin = null;
    }
}
