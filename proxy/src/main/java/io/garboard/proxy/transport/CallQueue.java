package io.garboard.proxy.transport;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Limits the concurrent requests of one connection, and queues the rest in order. Confined to the event loop. */
public final class CallQueue {
    /** The limit on a connection's running requests, so it cannot fill the server's queues (about 10,000 entries). */
    private static final int MAX_RUNNING = 1_000;

    private static final long MAX_RUNNING_BYTES = 16 << 20;

    private final ClientConnection connection;
    private final Map<Slot, Runnable> waiting = new LinkedHashMap<>();
    private int running;
    private long runningBytes;

    CallQueue(ClientConnection connection) {
        this.connection = connection;
    }

    /** A call's place in the queue, for one request at a time. */
    public final class Slot {
        private int sizeBytes;
        private boolean isRunning;
        private Uploads.@Nullable Upload upload;

        /** The bytes charged to the connection while the request is queued. */
        private int heldBytes;

        /** Reserves memory for a large request, now or when some is free. Returns false if the request cannot queue. */
        public boolean awaitUpload(int requestBytes, Uploads.Sender sender) {
            Uploads.Upload begun = connection.uploads.new Upload(requestBytes, sender);
            upload = begun;
            return connection.mayBeginUpload() && begun.enqueue();
        }

        /** Reports that {@code bytes} of a large request have arrived in {@code nanos}, while it waits for memory. */
        public void uploading(long bytes, long nanos) {
            if (upload != null) {
                upload.received(bytes, nanos);
            }
        }

        /** Reports that the whole request has arrived. */
        public void uploaded() {
            if (upload != null) {
                upload.arrived();
            }
        }

        private void endUpload() {
            if (upload != null) {
                upload.end();
                upload = null;
            }
        }

        /** Returns whether the request may run now. If so, {@link #release} must follow. */
        public boolean tryAcquire(int requestBytes) {
            sizeBytes = requestBytes;
            if (!waiting.isEmpty() || !hasCapacity()) {
                return false;
            }
            acquire();
            return true;
        }

        /**
         * Queues a request for which {@link #tryAcquire} has failed. The task runs once the slot is acquired, and must
         * not throw. Returns false if the request does not fit into the buffer limits.
         */
        public boolean enqueue(Runnable task) {
            heldBytes = upload == null ? sizeBytes : 0;
            boolean fits = heldBytes == 0 || connection.hold(heldBytes);
            if (fits) {
                waiting.put(this, task);
            }
            return fits;
        }

        private void acquire() {
            isRunning = true;
            running++;
            runningBytes += sizeBytes;
        }

        public boolean isRunning() {
            return isRunning;
        }

        /** Frees the slot. Call when the member has responded, even if the call has already ended. Idempotent. */
        public void release() {
            if (isRunning) {
                isRunning = false;
                running--;
                runningBytes -= sizeBytes;
                endUpload();
                connection.advance();
            }
        }

        /** Drops the request if it is still waiting. */
        public void dequeue() {
            leaveQueue();
            if (!isRunning) {
                endUpload();
            }
        }

        private void leaveQueue() {
            if (!waiting.isEmpty() && waiting.remove(this) != null) {
                connection.release(heldBytes);
            }
        }
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    boolean isBacklogged() {
        return waiting.size() >= MAX_RUNNING;
    }

    private boolean hasCapacity() {
        return connection.admits(running < MAX_RUNNING && runningBytes < MAX_RUNNING_BYTES);
    }

    void advance() {
        while (!waiting.isEmpty() && hasCapacity()) {
            Map.Entry<Slot, Runnable> next = waiting.entrySet().iterator().next();
            Slot slot = next.getKey();
            Runnable task = next.getValue();
            slot.leaveQueue();
            slot.acquire();
            task.run();
        }
    }
}
