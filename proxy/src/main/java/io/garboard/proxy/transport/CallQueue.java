package io.garboard.proxy.transport;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Bounds the requests of one connection that the member works on. The rest wait in order. Confined to the event loop. */
public final class CallQueue {
    /** The member's queues hold some ten thousand requests for all clients. */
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

        /** What the connection is charged while the request is queued. */
        private int heldBytes;

        /** For a large request, which may be admitted at once. False if too many wait. */
        public boolean awaitUpload(int requestBytes, Uploads.Sender sender) {
            Uploads.Upload begun = connection.uploads.new Upload(requestBytes, sender);
            upload = begun;
            return connection.mayBeginUpload() && begun.enqueue();
        }

        /** So much of a request that is not admitted has come in so long. */
        public void uploading(long bytes, long nanos) {
            if (upload != null) {
                upload.received(bytes, nanos);
            }
        }

        /** The whole request is here. */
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

        /** After {@link #tryAcquire} has failed: runs the task, which must not throw, in its turn. False if the queue is full. */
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

        /** The member has responded, even if the call has ended. Idempotent. */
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
