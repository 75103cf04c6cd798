package io.garboard.core.watch;

import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.wire.WatchResponse;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * Sends periodic progress notifications to the idle watchers that requested them. Each stream's period is the
 * configured interval plus up to 10% jitter, so that streams opened together are not notified together. A watcher that
 * received events during the period is skipped. Confined to the watch loop.
 */
final class ProgressNotifier {

    /** The number of distinct jitter values. */
    private static final int JITTER_STEPS = 1 << 20;

    private final EventDispatcher dispatcher;
    private final LongFunction<ResponseHeader> headers;
    private final LongSupplier nanoClock;
    private final LongSupplier random;
    private final long intervalNanos;
    /** The streams that get progress notifications, ordered by the time of their next one. */
    private final TreeSet<HubStream> streams;

    private long started;

    ProgressNotifier(
            EventDispatcher dispatcher,
            LongFunction<ResponseHeader> headers,
            LongSupplier nanoClock,
            LongSupplier random,
            WatchConfig config) {
        this.dispatcher = dispatcher;
        this.headers = headers;
        this.nanoClock = nanoClock;
        this.random = random;
        this.intervalNanos = config.progressInterval().toNanos();
        // Times are compared by their distance from the start, since a nano clock may wrap.
        long startNanos = nanoClock.getAsLong();
        this.streams =
                new TreeSet<>(Comparator.comparingLong((HubStream stream) -> stream.nextProgressNanos - startNanos)
                        .thenComparingLong(stream -> stream.progressNumber));
    }

    /** Starts periodic notifications for the stream, unless they are already started. */
    void start(HubStream stream) {
        if (stream.progressPeriodNanos == 0) {
            long step = Math.floorMod(random.getAsLong(), JITTER_STEPS);
            stream.progressPeriodNanos = intervalNanos + intervalNanos / 10 * step / JITTER_STEPS;
            stream.progressNumber = started++;
            stream.nextProgressNanos = nanoClock.getAsLong() + stream.progressPeriodNanos;
            streams.add(stream);
        }
    }

    void stop(HubStream stream) {
        if (stream.progressPeriodNanos != 0) {
            streams.remove(stream);
        }
    }

    /** Sends the notifications that are due. */
    void step() {
        long now = nanoClock.getAsLong();
        while (!streams.isEmpty() && streams.first().nextProgressNanos - now <= 0) {
            HubStream stream = streams.first();
            streams.remove(stream);
            notify(stream);
            stream.nextProgressNanos = now + stream.progressPeriodNanos;
            streams.add(stream);
        }
    }

    private void notify(HubStream stream) {
        for (Watcher watcher : stream.watchers.values()) {
            if (!watcher.progressNotify) {
                continue;
            }
            if (watcher.progressDue && watcher.isCurrent(dispatcher.revision())) {
                stream.responses.offer(new SharedResponse(notification(watcher.id)), watcher.id);
            }
            watcher.progressDue = true;
        }
    }

    /** Returns a progress notification: a response without events that carries the last dispatched revision. */
    WatchResponse notification(long watchId) {
        return WatchResponse.newBuilder()
                .setHeader(headers.apply(dispatcher.revision()))
                .setWatchId(watchId)
                .build();
    }

    /** Returns the nanoseconds until the next notification is due, or {@link Long#MAX_VALUE} if none is scheduled. */
    long nanosToNext() {
        return streams.isEmpty()
                ? Long.MAX_VALUE
                : Math.max(0, streams.first().nextProgressNanos - nanoClock.getAsLong());
    }
}
