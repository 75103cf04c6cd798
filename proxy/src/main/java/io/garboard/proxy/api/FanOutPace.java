package io.garboard.proxy.api;

import io.garboard.etcd.wire.WatchResponse;
import java.util.concurrent.TimeUnit;

/**
 * Holds a watch stream back for a moment after an event went to many of its watchers. A client spends far more on a response
 * than on an event in it, and its HTTP/2 window is too large to tell the server that it is behind. During the pause further
 * events wait in the stream's queue, where they are merged. A lone event never waits, nor does a stream with one watcher.
 */
final class FanOutPace {

    /** What etcd's Go client needs for a response while it serves a few streams. */
    private static final long RESPONSE_NANOS = 40_000;

    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    private long revision;
    private int copies;
    private long drainedNanos;
    private boolean drained;

    /** The queue has nothing more for now. */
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
