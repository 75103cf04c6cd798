package io.garboard.proxy.transport;

import java.util.LinkedHashSet;
import java.util.Set;

/** The memory for all connections' {@link Uploads}. Connections get it in the order in which they asked. Thread-safe. */
final class UploadMemory {

    private final long maxBytes;
    private final Set<ClientConnection> waiting = new LinkedHashSet<>();
    private long takenBytes;
    private long admissions;

    UploadMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** If it returns false, the connection keeps its place and is advanced when it should ask again. */
    synchronized boolean tryTake(ClientConnection connection, long bytes) {
        waiting.add(connection);
        if (!isNext(connection) || (takenBytes > 0 && takenBytes + bytes > maxBytes)) {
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

    /** How many requests have been given memory. */
    synchronized long admissions() {
        return admissions;
    }

    synchronized boolean keepsOthersWaiting(ClientConnection connection) {
        return waiting.size() > (waiting.contains(connection) ? 1 : 0);
    }

    private boolean isNext(ClientConnection connection) {
        return waiting.iterator().next().equals(connection);
    }

    private void wakeNext() {
        if (!waiting.isEmpty()) {
            waiting.iterator().next().advanceLater();
        }
    }
}
