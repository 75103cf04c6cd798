package io.garboard.core.watch;

import com.google.protobuf.CodedOutputStream;
import io.garboard.etcd.wire.WatchResponse;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A response but for its watch id, so that the queues of many streams share it.
 *
 * <p>It may be queued before its previous values are read, and is immutable once it is complete. It counts the places in queues that hold it, so that its bytes count once.
 */
final class SharedResponse {

    /** For a watcher that filters everything out: no response. */
    static final SharedResponse EMPTY = new SharedResponse(WatchResponse.getDefaultInstance());

    /** For a watcher whose next revision does not fit into memory. */
    static final SharedResponse TOO_LARGE = new SharedResponse(WatchResponse.getDefaultInstance(), -1);

    private volatile WatchResponse response;

    /** Null once it is complete. Changed under this object's lock. */
    private volatile @Nullable Set<Runnable> waiting;

    private final int count;
    private final int sizeBytes;
    private final long nextRevision;
    private final AtomicInteger holders = new AtomicInteger();

    /** @param response without a watch id if it is to be shared */
    SharedResponse(WatchResponse response) {
        this(response, 0);
    }

    SharedResponse(WatchResponse response, long nextRevision) {
        this.response = response;
        this.sizeBytes = response.getSerializedSize();
        this.nextRevision = nextRevision;
        this.count = response.getEventsCount();
    }

    /** A placeholder for so many events, of about this size. */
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

    /** If not, {@code onComplete} runs when it is. */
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

    /** The first revision of its batch that it leaves out; 0 if none. */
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

    /** The builder shares the list of events, it does not copy it. */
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

    /** One more place holds it; returns whether it is the only one. */
    boolean hold() {
        return holders.getAndIncrement() == 0;
    }

    /** One place less holds it; returns whether none does now. */
    boolean release() {
        return holders.decrementAndGet() == 0;
    }

    /**
     * Splits it as etcd does: a response that would reach {@code sizeBytesMax} is cut before the event that brings it
     * there, but holds one event at least. All but the last are marked as fragments, and the mark counts for the size.
     */
    List<SharedResponse> split(long watchId, long sizeBytesMax) {
        int idBytes =
                watchId == 0 ? 0 : CodedOutputStream.computeInt64Size(WatchResponse.WATCH_ID_FIELD_NUMBER, watchId);
        if (sizeBytes + idBytes < sizeBytesMax || count() < 2) {
            return List.of(this);
        }
        int emptyBytes = CodedOutputStream.computeMessageSize(WatchResponse.HEADER_FIELD_NUMBER, response.getHeader())
                + CodedOutputStream.computeBoolSize(WatchResponse.FRAGMENT_FIELD_NUMBER, true)
                + idBytes;
        List<SharedResponse> parts = new ArrayList<>();
        int from = 0;
        long bytes = emptyBytes;
        for (int i = 0; i < count(); i++) {
            int eventBytes =
                    CodedOutputStream.computeBytesSize(WatchResponse.EVENTS_FIELD_NUMBER, response.getEvents(i));
            if (i > from && bytes + eventBytes >= sizeBytesMax) {
                parts.add(part(from, i, true));
                from = i;
                bytes = emptyBytes;
            }
            bytes += eventBytes;
        }
        parts.add(part(from, count(), false));
        return parts;
    }

    private SharedResponse part(int from, int to, boolean fragment) {
        return new SharedResponse(WatchResponse.newBuilder()
                .setHeader(response.getHeader())
                .setFragment(fragment)
                .addAllEvents(response.getEventsList().subList(from, to))
                .build());
    }
}
