package io.garboard.proxy.api;

import io.garboard.etcd.wire.WatchResponse;
import java.util.concurrent.TimeUnit;

/**
 * Pauses a watch stream briefly after an event went to many of its watchers, so that further events are merged in the
 * stream's queue. A client spends far more CPU per response than per event, and its HTTP/2 window is too large to
 * provide backpressure. An isolated event is not delayed.
 */
final class FanOutPace {

    /** The time that etcd's Go client takes to process one response while it serves a few streams. */
    private static final long RESPONSE_NANOS = 40_000;

    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    private long revision;
    private int copies;
    private long drainedNanos;
    private boolean drained;

    /** Records that the stream's response queue is empty. */
    void drained(long nowNanos) {
        if (!drained) {
            drained = true;
            drainedNanos = nowNanos;
        }
    }

    /** How long to wait before sending this response. */
    long pauseMillis(WatchResponse next, long nowNanos) {
        if (next.getEventsCount() == 0) {
            return 0;
        }
        long pauseNanos = 0;
        if (next.getHeader().getRevision() <= revision) {
            copies++;
        } else {
            revision = next.getHeader().getRevision();
            if (drained) {
                pauseNanos = Math.min(copies * RESPONSE_NANOS, PAUSE_NANOS_MAX) - (nowNanos - drainedNanos);
                copies = 0;
            }
        }
        drained = false;
        return Math.max(0, TimeUnit.NANOSECONDS.toMillis(pauseNanos));
    }
}
