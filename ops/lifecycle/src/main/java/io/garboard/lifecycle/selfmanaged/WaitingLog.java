package io.garboard.lifecycle.selfmanaged;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds what a member waits for, and logs it when it changes and once a minute. Set by one thread, read by any. */
public final class WaitingLog {

    private static final Logger LOG = LoggerFactory.getLogger(WaitingLog.class);
    private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier nanoClock;
    private volatile @Nullable Waiting current;
    private long loggedNanos;

    public WaitingLog(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    public @Nullable Waiting current() {
        return current;
    }

    public void set(@Nullable Waiting waiting) {
        long now = nanoClock.getAsLong();
        if (waiting != null && !waiting.equals(current)) {
            // Not a warning, because every normal bootstrap and replacement waits briefly.
            LOG.info("waiting ({}): {}", waiting.reason().label(), waiting.text());
            loggedNanos = now;
        } else if (waiting != null && now - loggedNanos >= REPEAT_NANOS) {
            LOG.warn("still waiting ({}): {}", waiting.reason().label(), waiting.text());
            loggedNanos = now;
        }
        current = waiting;
    }
}
