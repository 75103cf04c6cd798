package io.garboard.proxy.transport;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the bytes buffered by all connections against {@code --max-buffer-bytes}. Each byte counts once: as an unsent
 * response, a queued request, or the reservation of an admitted {@linkplain Uploads large request}. The totals are
 * separate, so buffered requests do not delay reads, and buffered responses do not keep writes from running.
 * Thread-safe.
 */
final class BufferedBytes {

    private final long max;
    private final AtomicLong responseBytes = new AtomicLong();
    private final AtomicLong requestBytes = new AtomicLong();
    private final Set<ClientConnection> waitingReaders = ConcurrentHashMap.newKeySet();

    /** The number of reads that wait for buffer space. Used only for a metric. */
    final AtomicLong waitingReads = new AtomicLong();

    final Reservations uploads;

    /** A second budget for the large requests of clients that send quickly, so that slow ones cannot delay them. */
    final Reservations fastUploads;

    BufferedBytes(long max) {
        this.max = max;
        this.uploads = new Reservations(max / 2);
        this.fastUploads = new Reservations(max / 4);
    }

    void countResponses(long changeBytes) {
        long now = responseBytes.addAndGet(changeBytes);
        boolean leftHardLimit = now / 2 < max && (now - changeBytes) / 2 >= max;
        if (changeBytes < 0 && (now < max || leftHardLimit) && !waitingReaders.isEmpty()) {
            waitingReaders.forEach(connection -> {
                // Remove the connection before waking it, since it registers again if it finds no room.
                if (waitingReaders.remove(connection)) {
                    connection.advanceLater();
                }
            });
        }
    }

    void countRequests(long changeBytes) {
        requestBytes.addAndGet(changeBytes);
    }

    boolean isFullOfRequests() {
        return requestBytes.get() >= max;
    }

    boolean isHalfFullOfResponses() {
        return responseBytes.get() >= max / 2;
    }

    boolean isFullOfResponses() {
        return responseBytes.get() >= max;
    }

    /** Returns whether the buffered response bytes, minus {@code addedBytes}, have reached twice the limit. */
    boolean isAtHardLimitWithout(long addedBytes) {
        return (responseBytes.get() - addedBytes) / 2 >= max;
    }

    /** Registers the connection to be woken once, when responses fall below the limit or below twice that. */
    void await(ClientConnection connection) {
        waitingReaders.add(connection);
    }

    /** Undoes {@link #await}. */
    void stopWaiting(ClientConnection connection) {
        waitingReaders.remove(connection);
    }

    void register(MeterRegistry registry) {
        Map.of("requests", requestBytes, "responses", responseBytes)
                .forEach((kind, bytes) -> Gauge.builder("garboard_client_buffered_bytes", bytes::get)
                        .tag("kind", kind)
                        .description(
                                "Bytes of clients' waiting requests and unsent responses, counted in steps of 64 KiB per connection.")
                        .register(registry));
        Gauge.builder("garboard_client_reserved_bytes", () -> uploads.takenBytes() + fastUploads.takenBytes())
                .description("Bytes reserved for clients' requests of more than 64 KiB.")
                .register(registry);
        Gauge.builder("garboard_client_waiting_reads", waitingReads::get)
                .description("Reads and response streams that wait for buffer space.")
                .register(registry);
    }

    /** Returns the buffered request and response bytes, without the reservations for large requests. */
    long bytes() {
        return responseBytes.get() + requestBytes.get();
    }

    /** A memory budget from which large requests reserve their full size. Connections are served in FIFO order. */
    static final class Reservations {
        private final long maxBytes;
        private final Set<ClientConnection> waiting = new LinkedHashSet<>();
        private long takenBytes;
        private long admissions;

        private Reservations(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        /** Tries to reserve memory. On failure the connection is queued, and is woken when it should retry. */
        synchronized boolean tryTake(ClientConnection connection, long bytes) {
            waiting.add(connection);
            if (!waiting.iterator().next().equals(connection) || (takenBytes > 0 && takenBytes + bytes > maxBytes)) {
                return false;
            }
            takenBytes += bytes;
            admissions++;
            leave(connection);
            return true;
        }

        synchronized void release(long bytes) {
            takenBytes -= bytes;
            wakeNext();
        }

        /** Removes the connection from the wait queue. */
        synchronized void leave(ClientConnection connection) {
            if (waiting.remove(connection)) {
                wakeNext();
            }
        }

        private synchronized long takenBytes() {
            return takenBytes;
        }

        /** Returns the number of reservations granted so far. */
        synchronized long admissions() {
            return admissions;
        }

        synchronized boolean keepsOthersWaiting(ClientConnection connection) {
            return waiting.size() > (waiting.contains(connection) ? 1 : 0);
        }

        private void wakeNext() {
            if (!waiting.isEmpty()) {
                waiting.iterator().next().advanceLater();
            }
        }
    }
}
