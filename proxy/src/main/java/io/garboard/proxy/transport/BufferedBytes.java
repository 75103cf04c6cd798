package io.garboard.proxy.transport;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The account of all connections' buffers ({@code --max-buffer-bytes}). Each byte is counted once: as an unsent response, as a
 * request that waits, or in the reservation of an admitted {@linkplain Uploads upload}. So requests never make a read wait, and
 * responses never get a write refused. Thread-safe.
 */
final class BufferedBytes {

    private final long max;
    private final AtomicLong responseBytes = new AtomicLong();
    private final AtomicLong requestBytes = new AtomicLong();
    private final Set<ClientConnection> waitingReaders = ConcurrentHashMap.newKeySet();

    /** Only for the gauge. */
    final AtomicLong waitingReads = new AtomicLong();

    final Reservations uploads;

    /** Only for senders that have shown their speed, so that slow ones cannot make them wait. */
    final Reservations fastUploads;

    BufferedBytes(long max) {
        this.max = max;
        this.uploads = new Reservations(max / 2);
        this.fastUploads = new Reservations(max / 4);
    }

    void countResponses(long changeBytes) {
        long now = responseBytes.addAndGet(changeBytes);
        if (changeBytes < 0 && now < max && !waitingReaders.isEmpty()) {
            waitingReaders.forEach(connection -> {
                // Before it looks: if it finds no room, it waits again.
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

    /** Whether there was so much before this large response that it must not be added. */
    boolean isFullBefore(long addedBytes) {
        return (responseBytes.get() - addedBytes) / 2 >= max;
    }

    /** Advances a connection once, when there is room for responses. */
    void await(ClientConnection connection) {
        waitingReaders.add(connection);
        if (!isFullOfResponses() && waitingReaders.remove(connection)) {
            // It became free before this was known.
            connection.advanceLater();
        }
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

    /** Without the reservations. */
    long bytes() {
        return responseBytes.get() + requestBytes.get();
    }

    /** Memory for whole requests, which connections get in the order in which they asked. */
    static final class Reservations {
        private final long maxBytes;
        private final Set<ClientConnection> waiting = new LinkedHashSet<>();
        private long takenBytes;
        private long admissions;

        private Reservations(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        /** If it returns false, the connection keeps its place and is advanced when it should ask again. */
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

        /** Gives up the connection's place. */
        synchronized void leave(ClientConnection connection) {
            if (waiting.remove(connection)) {
                wakeNext();
            }
        }

        private synchronized long takenBytes() {
            return takenBytes;
        }

        /** How many requests have been given memory. */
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
