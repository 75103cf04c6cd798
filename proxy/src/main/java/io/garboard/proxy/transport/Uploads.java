package io.garboard.proxy.transport;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One connection's requests that exceed a stream's window. Each waits, by HTTP/2 flow control, until there is memory for all of it,
 * so half-received requests never wait for each other. It keeps that memory until the member has responded. Confined to the event
 * loop.
 */
public final class Uploads {

    /** HTTP/2's default. A smaller window would only take effect once the client has acknowledged it. */
    public static final int WINDOW_BYTES = 65_535;

    /** Below what {@link CallQueue} runs at once, so that small requests do not queue behind these. */
    private static final long ADMITTED_BYTES_MAX = 12 << 20;

    private final ClientConnection connection;
    private final UploadMemory memory;
    private final long admittedBytesMax;
    private final long waitingMax;
    private final Map<Upload, Runnable> waiting = new LinkedHashMap<>();
    private long admittedBytes;
    private int arriving;
    private long admissionsSeen;

    Uploads(ClientConnection connection, UploadMemory memory, long connectionBytes) {
        this.connection = connection;
        this.memory = memory;
        this.admittedBytesMax = Math.min(ADMITTED_BYTES_MAX, connectionBytes);
        this.waitingMax = Math.max(1, 2 * (connectionBytes / WINDOW_BYTES));
    }

    /** One request. */
    final class Upload {
        private final int sizeBytes;
        private boolean admitted;
        private boolean whole;

        Upload(int sizeBytes) {
            this.sizeBytes = sizeBytes;
        }

        /** Runs {@code onAdmitted}, perhaps at once, when the rest may come. False if too many wait. */
        boolean enqueue(Runnable onAdmitted) {
            if (waiting.size() >= waitingMax) {
                return false;
            }
            waiting.put(this, onAdmitted);
            advance();
            return true;
        }

        /** Returns whether its memory is accounted for here. */
        boolean arrived() {
            if (!admitted) {
                // The client has ignored the window, or it had been widened before the size was known.
                end();
            } else if (!whole) {
                whole = true;
                arriving--;
            }
            return admitted;
        }

        /** Idempotent. */
        void end() {
            if (admitted) {
                admitted = false;
                arriving -= whole ? 0 : 1;
                admittedBytes -= sizeBytes;
                memory.release(sizeBytes);
            } else if (waiting.remove(this) == null) {
                return;
            }
            // Not from within: a call that is being ended must not start others.
            connection.advanceLater();
            if (waiting.isEmpty()) {
                memory.leave(connection);
                connection.report();
            }
        }
    }

    boolean isAnyWaiting() {
        return !waiting.isEmpty();
    }

    /** What the waiting requests may have sent. */
    long waitingBytes() {
        return (long) waiting.size() * WINDOW_BYTES;
    }

    /**
     * Whether this client owes the rest of a request, and others have waited for memory in vain since the last call. While they take
     * turns with the rest of the memory, a slow client does no harm.
     */
    boolean keepsOthersWaiting() {
        long before = admissionsSeen;
        admissionsSeen = memory.admissions();
        return admissionsSeen == before && arriving > 0 && memory.keepsOthersWaiting(connection);
    }

    void advance() {
        while (!waiting.isEmpty()) {
            Upload next = waiting.keySet().iterator().next();
            if (!connection.admits(admittedBytes == 0 || admittedBytes + next.sizeBytes <= admittedBytesMax)) {
                memory.leave(connection);
                break;
            }
            if (!memory.tryTake(connection, next.sizeBytes)) {
                break;
            }
            next.admitted = true;
            admittedBytes += next.sizeBytes;
            arriving++;
            waiting.remove(next).run();
        }
        connection.report();
    }
}
