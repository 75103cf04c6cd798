package io.garboard.proxy.transport;

import io.garboard.proxy.transport.BufferedBytes.Reservations;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One connection's large requests. Each waits, by HTTP/2 flow control, until there is memory for all of it, so half-received requests
 * never wait for each other. It keeps that memory until the member has responded. Confined to the event loop.
 */
public final class Uploads {

    /** A larger request is an upload. It is also what one is charged while it waits, although its window may hold twice as much. */
    public static final int SMALL_BYTES = 65_535;

    /** What a stream may send unasked. A larger request takes a second round trip. */
    public static final int WINDOW_BYTES = 128 << 10;

    /** A sender that fills its window in this time needs about a second for the largest request. */
    private static final long FAST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Below what {@link CallQueue} runs at once, so that small requests do not queue behind these. */
    private static final long ADMITTED_BYTES_MAX = 12 << 20;

    private final ClientConnection connection;
    private final BufferedBytes all;
    private final long admittedBytesMax;
    private final long waitingMax;
    private final Set<Upload> waiting = new LinkedHashSet<>();
    private final Set<Upload> arriving = new LinkedHashSet<>();

    private long admittedBytes;
    private long admissionsSeen;

    /** Whether one of those that wait has filled its window quickly. Later ones share the link with it. */
    private boolean fast;

    Uploads(ClientConnection connection, BufferedBytes all, long connectionBytes) {
        this.connection = connection;
        this.all = all;
        this.admittedBytesMax = Math.min(ADMITTED_BYTES_MAX, connectionBytes);
        this.waitingMax = Math.max(1, 2 * (connectionBytes / SMALL_BYTES));
    }

    /** The call of an upload. */
    public interface Sender {
        /** The rest of the request may come. */
        void admitted();

        /** The call must end. Its request has not been looked at. */
        void evicted();
    }

    /** One request. */
    final class Upload {
        private final int sizeBytes;
        private final Sender sender;

        /** Null unless it is admitted. */
        private @Nullable Reservations memory;

        /** Whether all of it came while it waited, so that it cannot stall. */
        private boolean whole;

        Upload(int sizeBytes, Sender sender) {
            this.sizeBytes = sizeBytes;
            this.sender = sender;
        }

        /** It may be admitted at once. False if too many wait. */
        boolean enqueue() {
            if (waiting.size() >= waitingMax) {
                return false;
            }
            waiting.add(this);
            advance();
            return true;
        }

        /** While it waits: so much of it has come in so long. */
        void received(long bytes, long nanos) {
            whole = bytes >= sizeBytes;
            boolean filledQuickly = bytes >= Math.min(sizeBytes, WINDOW_BYTES) && nanos <= FAST_NANOS;
            if ((whole || filledQuickly) && waiting.contains(this)) {
                fast |= filledQuickly;
                advance();
            }
        }

        void arrived() {
            arriving.remove(this);
        }

        /** Idempotent. */
        void end() {
            if (memory != null) {
                arriving.remove(this);
                admittedBytes -= sizeBytes;
                memory.release(sizeBytes);
                memory = null;
            } else if (!waiting.remove(this)) {
                return;
            }
            // Not from within: a call that is being ended must not start others.
            connection.advanceLater();
            if (waiting.isEmpty()) {
                fast = false;
                leaveQueues();
                connection.report();
            }
        }
    }

    boolean isAnyWaiting() {
        return !waiting.isEmpty();
    }

    /** Whether the client owes the rest of an admitted request. */
    boolean isAnyArriving() {
        return !arriving.isEmpty();
    }

    long waitingBytes() {
        return (long) waiting.size() * SMALL_BYTES;
    }

    /**
     * Whether this client owes the rest of a request, and others have waited for memory in vain since the last call. While they take
     * turns with the rest of the memory, a slow client does no harm.
     */
    boolean keepsOthersWaiting() {
        long before = admissionsSeen;
        admissionsSeen = all.uploads.admissions();
        return admissionsSeen == before && isAnyArriving() && all.uploads.keepsOthersWaiting(connection);
    }

    /** Ends the calls whose requests have not reached the member, and returns how many. Those that wait would only stall in turn. */
    int evict() {
        List<Upload> evicted = new ArrayList<>(waiting);
        evicted.addAll(arriving);
        evicted.forEach(upload -> upload.sender.evicted());
        return evicted.size();
    }

    void advance() {
        while (!waiting.isEmpty()) {
            Upload next = waiting.iterator().next();
            if (!connection.admits(admittedBytes == 0 || admittedBytes + next.sizeBytes <= admittedBytesMax)) {
                leaveQueues();
                break;
            }
            next.memory = reserve(next.sizeBytes, fast || next.whole);
            if (next.memory == null) {
                break;
            }
            leaveQueues();
            admittedBytes += next.sizeBytes;
            waiting.remove(next);
            arriving.add(next);
            fast &= !waiting.isEmpty();
            next.sender.admitted();
        }
        connection.report();
    }

    private @Nullable Reservations reserve(int sizeBytes, boolean mayPass) {
        if (all.uploads.tryTake(connection, sizeBytes)) {
            return all.uploads;
        }
        if (!mayPass) {
            // A cancelled request may have left this connection in that queue, where it would block the others.
            all.fastUploads.leave(connection);
            return null;
        }
        return all.fastUploads.tryTake(connection, sizeBytes) ? all.fastUploads : null;
    }

    private void leaveQueues() {
        all.uploads.leave(connection);
        all.fastUploads.leave(connection);
    }
}
