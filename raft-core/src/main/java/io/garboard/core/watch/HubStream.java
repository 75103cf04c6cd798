package io.garboard.core.watch;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchStream;
import io.garboard.core.watch.WatchRequestHandler.Request;
import io.garboard.core.watch.WatchRequestHandler.RequestQueue;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One client's watch stream. Its requests wait for the watch loop and its responses for the transport, both in bounded
 * queues. The transport's methods are thread-safe and only touch these queues. The fields marked below are confined to
 * the watch loop.
 */
final class HubStream implements WatchStream {

    final RequestQueue requests;
    final ResponseQueue responses = new ResponseQueue();

    // ---- confined to the watch loop ----

    /** The stream's watchers by id, in creation order. Includes those that a compaction has canceled. */
    final Map<Long, Watcher> watchers = new LinkedHashMap<>();
    /** The watchers that wait for room in the response queue. */
    final Set<Watcher> victims = new LinkedHashSet<>(2);
    /** The watch id at which the search for an unused one starts. */
    long nextId;
    /** The time between two progress notifications; 0 before the first watcher asks for them. */
    long progressPeriodNanos;

    long nextProgressNanos;
    /** Breaks ties between streams whose progress notifications are due in the same nanosecond. */
    long progressNumber;
    /** The authenticated user of this stream; empty if none has been identified, as without authentication. */
    String user = "";

    final RequestContext context;
    private final WatchConfig config;
    private final WatchCounters counters;
    private final Runnable onReady;
    private final Consumer<HubStream> toLoop;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean closed;
    private volatile @Nullable EtcdError end;

    /** The rest of the response that the transport is taking. Confined to the transport. */
    private final ArrayDeque<WatchResponse> fragments = new ArrayDeque<>(0);

    /**
     * @param onReady called when a response becomes available after {@link #poll} returned null
     * @param toLoop schedules this stream on the watch loop
     */
    HubStream(
            RequestContext context,
            WatchConfig config,
            WatchCounters counters,
            Runnable onReady,
            Consumer<HubStream> toLoop) {
        this.context = context;
        this.config = config;
        this.counters = counters;
        this.onReady = onReady;
        this.toLoop = toLoop;
        this.requests = new RequestQueue(config.requestsMax(), config.requestBytesMax());
    }

    @Override
    public void create(WatchCreateRequest request) {
        add(new Request.Create(request));
    }

    @Override
    public void cancel(long watchId) {
        add(new Request.Cancel(watchId));
    }

    @Override
    public void requestProgress() {
        add(new Request.Progress());
    }

    private void add(Request request) {
        if (closed) {
            return;
        }
        if (requests.add(request)) {
            schedule();
        } else {
            end(EtcdError.TOO_MANY_REQUESTS);
        }
    }

    @Override
    public @Nullable WatchResponse poll() {
        if (closed) {
            return null;
        }
        WatchResponse response = holdsFragments() ? fragments.remove() : takeQueued();
        if (response != null) {
            counters.events.add(response.getEventsCount());
        }
        return response;
    }

    /** Splits only here, so that the queues share, count and withdraw a response as a whole. */
    private @Nullable WatchResponse takeQueued() {
        QueuedResponse next = responses.poll();
        if (next == null) {
            return null;
        }
        if (!next.allowsFragments()) {
            return next.build();
        }
        fragments.addAll(ResponseFragments.split(next.build(), config.fragmentBytes()));
        return fragments.remove();
    }

    @Override
    public long nextResponseBytes() {
        return responses.nextSizeBytes();
    }

    @Override
    public boolean holdsFragments() {
        return !fragments.isEmpty();
    }

    @Override
    public @Nullable EtcdError ended() {
        return end;
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            responses.clear();
            requests.clear();
            schedule();
        }
    }

    /** Ends the stream from the server's side: discards its queues and tells the transport why. Thread-safe. */
    void end(EtcdError reason) {
        if (!closed) {
            end = reason;
            close();
            onReady.run();
        }
    }

    boolean isClosed() {
        return closed;
    }

    /** Schedules this stream on the watch loop, unless it is already scheduled. Thread-safe. */
    void schedule() {
        if (scheduled.compareAndSet(false, true)) {
            toLoop.accept(this);
        }
    }

    /** Called by the watch loop before it processes this stream, so that a later change reschedules the stream. */
    void clearScheduled() {
        scheduled.set(false);
    }

    /**
     * The bounded, ordered queue of responses for the transport. When it is full it refuses events, and their watchers
     * resume from history once the transport has drained half of it or, while the limit of all queues is reached, asks
     * for more. Responses to create and cancel requests are always accepted, since a stream's requests are not handled
     * while the queue is full.
     *
     * <p>The watch loop adds responses, and may {@link #withdraw} them. The transport's thread takes them.
     */
    final class ResponseQueue {

        /** The memory charged for a queued response, in addition to its encoded size. */
        private static final int OVERHEAD_BYTES = 64;

        /**
         * Responses for the same watcher may be merged once the queue length reaches {@code responsesMax} divided by
         * this number. By default that is at 128 queued responses, as in etcd.
         */
        private static final int MERGE_THRESHOLD_DIVISOR = 128;

        private static final int MERGED_BYTES_MAX = 64 << 10;

        private final ArrayDeque<QueuedResponse> queue = new ArrayDeque<>(4);

        /** Maps a watch id to its last queued response, as long as later events may be merged into that response. */
        private final Map<Long, QueuedResponse> mergeable = new HashMap<>(0);

        /** The number of queued responses, counting each part of a merged response. */
        private int size;

        /** The number of responses ever queued. Confined to the watch loop. */
        private long position;

        private long bytes;
        private @Nullable SharedResponse last;
        private boolean transportWaits = true;
        private boolean refused;

        /** Queues a response, or returns false if the queue is full. */
        boolean offer(SharedResponse response, long watchId) {
            return add(response, watchId, false, false);
        }

        /** Queues a create or cancel response even if the queue is full. */
        void put(WatchResponse response) {
            add(new SharedResponse(response), response.getWatchId(), false, true);
        }

        /** Queues a response, or returns false if the queue is full and {@code evenIfFull} is false. */
        boolean add(SharedResponse response, long watchId, boolean allowsFragments, boolean evenIfFull) {
            boolean wake;
            synchronized (this) {
                if (!evenIfFull && checkFull()) {
                    return false;
                }
                if (closed) {
                    return true;
                }
                enqueue(response, watchId, allowsFragments, response.count() > 0);
                wake = transportWaits && response.isComplete(onReady);
                transportWaits = false;
            }
            if (wake) {
                onReady.run();
            }
            return true;
        }

        @SuppressWarnings("ReferenceEquality") // a response that is queued repeatedly in a row is charged once
        private void enqueue(SharedResponse response, long watchId, boolean allowsFragments, boolean mayMerge) {
            int cost = OVERHEAD_BYTES + (response == last ? 0 : response.sizeBytes());
            last = response;
            QueuedResponse target =
                    mayMerge && size >= config.responsesMax() / MERGE_THRESHOLD_DIVISOR ? mergeable.get(watchId) : null;
            if (target == null || target.sizeBytes() + response.sizeBytes() > MERGED_BYTES_MAX) {
                target = new QueuedResponse(watchId, allowsFragments);
                queue.add(target);
                if (mayMerge) {
                    mergeable.put(watchId, target);
                } else if (!mergeable.isEmpty()) {
                    // No event may overtake a progress notification or a cancellation.
                    mergeable.clear();
                }
            }
            target.add(response, cost);
            size++;
            position++;
            bytes += cost;
            counters.retain(response, OVERHEAD_BYTES);
            counters.pendingEvents.add(response.count());
        }

        /** Returns the position of the last queued response. */
        long position() {
            return position;
        }

        /** Returns whether the queue has the response at this {@link #position}, and no other. */
        synchronized boolean holdsOnly(long responsePosition) {
            return !closed && position == responsePosition && size == 1;
        }

        /**
         * Discards this response if the queue {@link #holdsOnly} it: a later progress notification would overtake its
         * events. The stream is then scheduled again when its transport asks for more.
         */
        synchronized boolean withdraw(long responsePosition) {
            if (!holdsOnly(responsePosition)) {
                return false;
            }
            clear();
            refused = true;
            return true;
        }

        /** Returns whether the queue is full. If so, the stream is scheduled again when there is room. */
        synchronized boolean isFull() {
            return checkFull();
        }

        private boolean checkFull() {
            // A transport that has not asked for more may have stalled, and would keep a response queued.
            boolean passesThrough = queue.isEmpty() && transportWaits;
            boolean full = size >= config.responsesMax()
                    || bytes >= config.responseBytesMax()
                    || (!passesThrough && counters.isBacklogFull(config));
            refused |= full;
            return full;
        }

        private synchronized long nextSizeBytes() {
            QueuedResponse next = queue.peek();
            return next == null ? 0 : next.sizeBytes();
        }

        /** Returns the next response, or null if none is ready, in which case {@code onReady} runs later. */
        private @Nullable QueuedResponse poll() {
            QueuedResponse next;
            boolean room;
            synchronized (this) {
                next = queue.peek();
                if (next == null) {
                    transportWaits = true;
                } else {
                    mergeable.remove(next.watchId(), next);
                    if (!next.isComplete(onReady)) {
                        return null;
                    }
                    queue.remove();
                    size -= next.parts().size();
                    bytes -= next.costBytes();
                }
                if (queue.isEmpty()) {
                    last = null;
                }
                room = refused && size <= config.responsesMax() / 2 && bytes <= config.responseBytesMax() / 2;
                refused &= !room;
            }
            if (next != null) {
                next.parts().forEach(this::release);
            }
            if (room) {
                schedule();
            }
            return next;
        }

        private void release(SharedResponse response) {
            counters.release(response, OVERHEAD_BYTES);
            counters.pendingEvents.add(-response.count());
        }

        private synchronized void clear() {
            for (QueuedResponse waiting : queue) {
                waiting.parts().forEach(this::release);
            }
            mergeable.clear();
            size = 0;
            queue.clear();
            bytes = 0;
            last = null;
        }
    }
}
