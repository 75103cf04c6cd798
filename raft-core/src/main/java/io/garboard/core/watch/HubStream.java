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
 * One client's stream: its requests wait for the watch loop, its responses for the transport, both in bounded queues. The
 * transport's side is thread-safe and does nothing but queue; the rest is confined to the watch loop and says so.
 */
final class HubStream implements WatchStream {

    final RequestQueue requests;
    final ResponseQueue responses = new ResponseQueue();

    // ---- confined to the watch loop ----

    /** Every watcher whose id is taken, in the order of creation. */
    final Map<Long, Watcher> watchers = new LinkedHashMap<>();
    /** Those that wait for room in the queue of responses. */
    final Set<Watcher> victims = new LinkedHashSet<>(2);
    /** Where the search for a free id starts. */
    long nextId;
    /** The time between two progress notifications; 0 before the first watcher asks for them. */
    long progressPeriodNanos;

    long nextProgressNanos;
    /** Tells it from others whose time comes at the same nanosecond. */
    long progressNumber;
    /** Who was permitted to watch; empty as long as nobody has to say. */
    String user = "";

    final RequestContext context;
    private final WatchConfig config;
    private final WatchCounters counters;
    private final Runnable onReady;
    private final Consumer<HubStream> toLoop;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean closed;
    private volatile @Nullable EtcdError end;

    /**
     * @param onReady there is a response after {@link #poll} had none
     * @param toLoop asks the watch loop to look at this stream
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
        return responses.poll();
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

    /** The member ends it: what waits is thrown away and the transport learns why. Any thread. */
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

    /** Asks the loop to look here, once until it does. Any thread. */
    void schedule() {
        if (scheduled.compareAndSet(false, true)) {
            toLoop.accept(this);
        }
    }

    /** The loop looks now: what comes after this is news. */
    void clearScheduled() {
        scheduled.set(false);
    }

    /**
     * The responses on their way to the transport, in order. Bounded: when it is full it takes no more events, and their
     * watchers fall back to reading history until the transport has taken half of it out. Answers to requests are always
     * taken, since a stream's requests wait while it is full.
     *
     * <p>The watch loop puts in, the transport's thread takes out.
     */
    final class ResponseQueue {

        /** What a waiting response costs besides its events. */
        private static final int OVERHEAD_BYTES = 64;

        /** Events join their watcher's waiting response once this part of the queue is full: by default at 128, as in etcd. */
        private static final int MERGE_FROM_PART = 128;

        private static final int MERGED_BYTES_MAX = 64 << 10;

        private final ArrayDeque<QueuedResponse> queue = new ArrayDeque<>(4);

        /** Each watcher's last response, as long as nothing but events has been queued after it. */
        private final Map<Long, QueuedResponse> mergeable = new HashMap<>(0);

        /** Counts merged responses singly. */
        private int size;

        private long bytes;
        private @Nullable SharedResponse last;
        private boolean transportWaits = true;
        private boolean refused;

        /** Takes a response, unless the queue is full. */
        boolean offer(SharedResponse response, long watchId) {
            return add(response, watchId, false);
        }

        /** Takes a response, full or not. */
        void put(SharedResponse response, long watchId) {
            add(response, watchId, true);
        }

        /** Takes an answer to a request, full or not. */
        void put(WatchResponse answer) {
            put(new SharedResponse(answer), answer.getWatchId());
        }

        private boolean add(SharedResponse response, long watchId, boolean evenIfFull) {
            boolean wake;
            synchronized (this) {
                if (!evenIfFull && checkFull()) {
                    return false;
                }
                if (closed) {
                    return true;
                }
                enqueue(response, watchId, !evenIfFull && response.count() > 0);
                wake = transportWaits && response.isComplete(onReady);
                transportWaits = false;
            }
            if (wake) {
                onReady.run();
            }
            return true;
        }

        @SuppressWarnings("ReferenceEquality") // the very same message, whose bytes are counted already
        private void enqueue(SharedResponse response, long watchId, boolean mayMerge) {
            int cost = OVERHEAD_BYTES + (response == last ? 0 : response.sizeBytes());
            last = response;
            QueuedResponse target =
                    mayMerge && size >= config.responsesMax() / MERGE_FROM_PART ? mergeable.get(watchId) : null;
            if (target == null
                    || target.sizeBytes() + response.sizeBytes()
                            > Math.min(MERGED_BYTES_MAX, config.fragmentBytes() / 2)) {
                target = new QueuedResponse(watchId);
                queue.add(target);
                if (mayMerge) {
                    mergeable.put(watchId, target);
                } else if (!mergeable.isEmpty()) {
                    // No event may overtake a progress notification, a cancellation or a fragment.
                    mergeable.clear();
                }
            }
            target.add(response, cost);
            size++;
            bytes += cost;
            counters.pendingBytes.addAndGet(OVERHEAD_BYTES + (response.hold() ? response.sizeBytes() : 0));
            counters.pendingEvents.add(response.count());
        }

        /** Whether it is full; if so, the watch loop looks at the stream again when there is room. */
        synchronized boolean isFull() {
            return checkFull();
        }

        private boolean checkFull() {
            boolean full = size >= config.responsesMax()
                    || bytes >= config.responseBytesMax()
                    || (!queue.isEmpty() && counters.isCrowded(config));
            refused |= full;
            return full;
        }

        /** The next response; after null, {@code onReady} runs when there is one. */
        private @Nullable WatchResponse poll() {
            QueuedResponse next;
            boolean room;
            synchronized (this) {
                next = queue.peek();
                if (next == null) {
                    transportWaits = true;
                    return null;
                }
                if (!next.isComplete(onReady)) {
                    mergeable.remove(next.watchId(), next);
                    return null;
                }
                queue.remove();
                mergeable.remove(next.watchId(), next);
                size -= next.parts().size();
                bytes -= next.costBytes();
                if (queue.isEmpty()) {
                    last = null;
                }
                room = refused && size <= config.responsesMax() / 2 && bytes <= config.responseBytesMax() / 2;
                refused &= !room;
            }
            next.parts().forEach(this::release);
            if (room) {
                schedule();
            }
            WatchResponse response = next.build();
            counters.events.add(response.getEventsCount());
            return response;
        }

        private void release(SharedResponse response) {
            counters.pendingBytes.addAndGet(-OVERHEAD_BYTES - (response.release() ? response.sizeBytes() : 0));
            counters.pendingEvents.add(-response.count());
        }

        /** Throws away what waits; the stream is closed and takes nothing more. */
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
