package io.garboard.proxy.transport;

import io.garboard.proxy.transport.BufferedBytes.Reservations;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Admits one connection's large requests ("uploads"). HTTP/2 flow control holds each back until memory is reserved for
 * its full size, so partly received requests cannot deadlock. The reservation lasts until the member has responded.
 * Confined to the event loop.
 */
public final class Uploads {

    /**
     * A request above this size must reserve memory before it is received. While waiting, it is charged this amount,
     * although its flow-control window may hold twice as much.
     */
    public static final int SMALL_BYTES = 65_535;

    /** The initial flow-control window of a stream. A larger request takes a second round trip. */
    public static final int WINDOW_BYTES = 128 << 10;

    /** A client that fills a stream's window within this time is fast: it would send 1.5 MiB in about a second. */
    private static final long FAST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Caps a connection's admitted large requests below {@link CallQueue}'s limit, to leave room for small ones. */
    private static final long ADMITTED_BYTES_MAX = 12 << 20;

    private final ClientConnection connection;
    private final BufferedBytes globalBuffers;
    private final long admittedBytesMax;
    private final long waitingMax;
    private final Set<Upload> waiting = new LinkedHashSet<>();
    private final Set<Upload> arriving = new LinkedHashSet<>();

    private long admittedBytes;
    private long admissionsSeen;

    /** Whether all waiting requests may use {@link BufferedBytes#fastUploads}, because one has arrived quickly. */
    private boolean fast;

    Uploads(ClientConnection connection, BufferedBytes globalBuffers, long connectionBytes) {
        this.connection = connection;
        this.globalBuffers = globalBuffers;
        this.admittedBytesMax = Math.min(ADMITTED_BYTES_MAX, connectionBytes);
        this.waitingMax = Math.max(1, 2 * (connectionBytes / SMALL_BYTES));
    }

    /** Callbacks to the call that is receiving a large request. */
    public interface Sender {
        /** Called when memory is reserved, so the rest of the request may be read. */
        void admitted();

        /** Called when the call must end to free memory. Its request has not been executed. */
        void evicted();
    }

    final class Upload {
        private final int sizeBytes;
        private final Sender sender;

        /** The budget in which this request holds its reservation; null unless the request is admitted. */
        private @Nullable Reservations memory;

        /** Whether the whole request arrived while it was waiting for memory, so that it cannot stall. */
        private boolean fullyReceived;

        Upload(int sizeBytes, Sender sender) {
            this.sizeBytes = sizeBytes;
            this.sender = sender;
        }

        /** Reserves memory for the request, now or when some is free. Returns false if too many are waiting. */
        boolean enqueue() {
            if (waiting.size() >= waitingMax) {
                return false;
            }
            waiting.add(this);
            advance();
            return true;
        }

        /** Records that {@code bytes} of the request have arrived in {@code nanos}, while it waits for memory. */
        void received(long bytes, long nanos) {
            fullyReceived = bytes >= sizeBytes;
            boolean filledQuickly = bytes >= Math.min(sizeBytes, WINDOW_BYTES) && nanos <= FAST_NANOS;
            if ((fullyReceived || filledQuickly) && waiting.contains(this)) {
                fast |= filledQuickly;
                advance();
            }
        }

        void arrived() {
            arriving.remove(this);
        }

        /** Releases the request's reservation, or its place in the queue. Idempotent. */
        void end() {
            if (memory != null) {
                arriving.remove(this);
                admittedBytes -= sizeBytes;
                memory.release(sizeBytes);
                memory = null;
            } else if (!waiting.remove(this)) {
                return;
            }
            // Deferred, because ending one call must not start others reentrantly.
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

    /** Returns whether any admitted request is not fully received yet. */
    boolean isAnyArriving() {
        return !arriving.isEmpty();
    }

    long waitingBytes() {
        return (long) waiting.size() * SMALL_BYTES;
    }

    /**
     * Returns whether this client holds up other connections: it is still sending an admitted request, they wait for
     * {@link BufferedBytes#uploads}, and that budget has granted no reservation since the previous call.
     */
    boolean keepsOthersWaiting() {
        long before = admissionsSeen;
        admissionsSeen = globalBuffers.uploads.admissions();
        return admissionsSeen == before && isAnyArriving() && globalBuffers.uploads.keepsOthersWaiting(connection);
    }

    /** Ends the calls whose request is arriving, and the waiting ones, which would stall too. Returns their number. */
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
            next.memory = reserve(next.sizeBytes, fast || next.fullyReceived);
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

    private @Nullable Reservations reserve(int sizeBytes, boolean mayUseFastBudget) {
        if (globalBuffers.uploads.tryTake(connection, sizeBytes)) {
            return globalBuffers.uploads;
        }
        if (!mayUseFastBudget) {
            // A cancelled request may have left this connection in the fast queue, where it would block others.
            globalBuffers.fastUploads.leave(connection);
            return null;
        }
        return globalBuffers.fastUploads.tryTake(connection, sizeBytes) ? globalBuffers.fastUploads : null;
    }

    private void leaveQueues() {
        globalBuffers.uploads.leave(connection);
        globalBuffers.fastUploads.leave(connection);
    }
}
