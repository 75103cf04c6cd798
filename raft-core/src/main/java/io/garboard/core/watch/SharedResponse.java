package io.garboard.core.watch;

import io.garboard.etcd.wire.WatchResponse;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A watch response without its watch id, so that the queues of many streams can share it.
 *
 * <p>It may be queued before its {@code prev_kv} values are read, and is immutable once it is complete. It is
 * reference-counted, so that its size counts only once towards the total memory of the queues.
 */
final class SharedResponse {

    /** Marks that there is nothing to send, because the watcher wants none of the events. */
    static final SharedResponse EMPTY = new SharedResponse(WatchResponse.getDefaultInstance());

    /** Marks that the events of a watcher's next revision do not fit into memory. */
    static final SharedResponse TOO_LARGE = new SharedResponse(WatchResponse.getDefaultInstance(), -1);

    private volatile WatchResponse response;

    /** The callbacks to run on completion; null once the response is complete. Changed under this object's lock. */
    private volatile @Nullable Set<Runnable> waiting;

    private final int count;
    private final int sizeBytes;
    private final long nextRevision;
    private final AtomicInteger holders = new AtomicInteger();

    /** @param response must have no watch id if it is to be shared */
    SharedResponse(WatchResponse response) {
        this(response, 0);
    }

    SharedResponse(WatchResponse response, long nextRevision) {
        this.response = response;
        this.sizeBytes = response.getSerializedSize();
        this.nextRevision = nextRevision;
        this.count = response.getEventsCount();
    }

    /** Creates a placeholder with an event count and an estimated size, which {@link #complete} fills in later. */
    SharedResponse(int count, int sizeBytes) {
        this.response = WatchResponse.getDefaultInstance();
        this.waiting = new LinkedHashSet<>();
        this.count = count;
        this.sizeBytes = sizeBytes;
        this.nextRevision = 0;
    }

    void complete(WatchResponse whole) {
        Set<Runnable> woken;
        synchronized (this) {
            response = whole;
            woken = Objects.requireNonNull(waiting);
            waiting = null;
        }
        woken.forEach(Runnable::run);
    }

    /** Returns whether the response is complete. If not, {@code onComplete} runs on completion. */
    boolean isComplete(Runnable onComplete) {
        if (waiting == null) {
            return true;
        }
        synchronized (this) {
            Set<Runnable> others = waiting;
            if (others != null) {
                others.add(onComplete);
            }
            return others == null;
        }
    }

    boolean isTooLarge() {
        return nextRevision < 0;
    }

    /** Returns the first revision of the event batch that did not fit into this response, or 0 if all did. */
    long nextRevision() {
        return nextRevision;
    }

    /** The number of events. */
    int count() {
        return count;
    }

    int sizeBytes() {
        return sizeBytes;
    }

    /** Returns the response with the given watch id. The list of events is shared, not copied. */
    WatchResponse to(long watchId) {
        return response.getWatchId() == watchId
                ? response
                : response.toBuilder().setWatchId(watchId).build();
    }

    void appendTo(WatchResponse.Builder merged) {
        merged.setHeader(response.getHeader());
        for (int i = 0; i < count(); i++) {
            merged.addEvents(response.getEvents(i));
        }
    }

    /** Increments the reference count, and returns whether this is the only reference. */
    boolean retain() {
        return holders.getAndIncrement() == 0;
    }

    /** Decrements the reference count, and returns whether it reached zero. */
    boolean release() {
        return holders.decrementAndGet() == 0;
    }
}
