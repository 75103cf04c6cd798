package io.garboard.proxy.call;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The client's timeout for one call. Confined to the event loop. */
final class CallDeadline {
    /** The minimum timeout. A call with a shorter one expires immediately. */
    private static final long MIN_NANOS = 1_000;

    private @Nullable Future<?> timer;

    /** Starts the timer. If the timeout has already expired, runs {@code onExpiry} and returns false. */
    boolean start(EventLoop eventLoop, long timeoutNanos, Runnable onExpiry) {
        if (timeoutNanos < MIN_NANOS) {
            onExpiry.run();
            return false;
        }
        if (timeoutNanos < Long.MAX_VALUE) {
            timer = eventLoop.schedule(onExpiry, timeoutNanos, TimeUnit.NANOSECONDS);
        }
        return true;
    }

    void cancel() {
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
