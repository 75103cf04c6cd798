package io.garboard.core.watch;

import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.HeapBudget.Part;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** What the hub counts. Any thread. */
public final class WatchCounters {

    private static final int WATCHER_BYTES = 512;
    private static final int SMALL_BACKLOG_BYTES = 1 << 20;

    final LongAdder streams = new LongAdder();
    final LongAdder watchers = new LongAdder();
    final LongAdder slowWatchers = new LongAdder();
    final LongAdder events = new LongAdder();
    final LongAdder pendingEvents = new LongAdder();
    final AtomicLong pendingBytes = new AtomicLong();

    private final HeapBudget heap;

    WatchCounters(HeapBudget heap) {
        this.heap = heap;
        heap.charge(Part.CLIENTS, () -> watchers.sum() * WATCHER_BYTES);
        heap.charge(Part.REQUESTS, pendingBytes::get);
    }

    /** Open streams. */
    public long streams() {
        return streams.sum();
    }

    public long watchers() {
        return watchers.sum();
    }

    /** Watchers that read history because they started in the past or have fallen behind. */
    public long slowWatchers() {
        return slowWatchers.sum();
    }

    /** Events that streams have taken out since the process started. */
    public long events() {
        return events.sum();
    }

    /** Events that wait in the streams' queues. */
    public long pendingEvents() {
        return pendingEvents.sum();
    }

    /** Bytes that wait in the streams' queues; those that several share count once. */
    public long pendingBytes() {
        return pendingBytes.get();
    }

    /** Whether the streams' queues hold as much as they may. They take no more than they leave to other requests. */
    boolean isCrowded(WatchConfig config) {
        long bytes = pendingBytes();
        return bytes >= config.allResponseBytesMax() || (bytes > SMALL_BACKLOG_BYTES && bytes > heap.freeBytes());
    }
}
