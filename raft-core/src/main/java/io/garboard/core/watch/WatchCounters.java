package io.garboard.core.watch;

import io.garboard.core.service.FutureWatch;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.HeapBudget.Part;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** The counters and gauges of a {@link WatchHub}. Thread-safe. */
public final class WatchCounters {

    private static final int WATCHER_BYTES = 512;
    private static final int SMALL_BACKLOG_BYTES = 1 << 20;

    final LongAdder streams = new LongAdder();
    final LongAdder watchers = new LongAdder();
    final LongAdder slowWatchers = new LongAdder();
    final LongAdder events = new LongAdder();
    final LongAdder pendingEvents = new LongAdder();
    final AtomicLong pendingBytes = new AtomicLong();

    final Map<Watcher, FutureWatch> futureWatches = new ConcurrentHashMap<>();

    private final HeapBudget heap;

    WatchCounters(HeapBudget heap) {
        this.heap = heap;
        heap.charge(Part.CLIENTS, () -> watchers.sum() * WATCHER_BYTES);
        heap.charge(Part.REQUESTS, pendingBytes::get);
    }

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

    public List<FutureWatch> futureWatches() {
        return List.copyOf(futureWatches.values());
    }

    /** Returns the total number of events handed to the transport. */
    public long events() {
        return events.sum();
    }

    /** Events that wait in the streams' queues. */
    public long pendingEvents() {
        return pendingEvents.sum();
    }

    /** Returns the bytes that wait in the streams' queues, or for a read. A shared response counts once. */
    public long pendingBytes() {
        return pendingBytes.get();
    }

    /** Counts the response towards {@link #pendingBytes} until each call has been undone by {@link #release}. */
    void retain(SharedResponse response, int overheadBytes) {
        pendingBytes.addAndGet(overheadBytes + (response.retain() ? response.sizeBytes() : 0));
    }

    void release(SharedResponse response, int overheadBytes) {
        pendingBytes.addAndGet(-overheadBytes - (response.release() ? response.sizeBytes() : 0));
    }

    /**
     * Returns whether the response queues together are at their limit, or exceed both 1 MiB and the free heap budget.
     */
    boolean isBacklogFull(WatchConfig config) {
        long bytes = pendingBytes();
        return bytes >= config.allResponseBytesMax() || (bytes > SMALL_BACKLOG_BYTES && bytes > heap.freeBytes());
    }
}
