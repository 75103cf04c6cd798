package io.garboard.proxy.transport;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What the process holds of requests that are coming in and of answers that are not sent yet, for all connections together.
 * Where it is too much, only those who have next to nothing waiting are served, until some of it has left. Any thread.
 */
final class BufferedBytes {

    private final long max;
    private final AtomicLong bytes = new AtomicLong();

    /** The part of {@link #bytes} that requests take. */
    private final AtomicLong requestBytes = new AtomicLong();

    private final Set<ClientConnection> waiting = ConcurrentHashMap.newKeySet();

    final UploadMemory uploads;

    BufferedBytes(long max) {
        this.max = max;
        this.uploads = new UploadMemory(max / 2);
    }

    void add(long changeBytes) {
        long now = bytes.addAndGet(changeBytes);
        if (changeBytes < 0 && now < max && !waiting.isEmpty()) {
            waiting.forEach(connection -> {
                // Before it looks: if it finds no room, it waits again.
                if (waiting.remove(connection)) {
                    connection.advanceLater();
                }
            });
        }
    }

    /** Notes how much of what was {@link #add added} is requests. */
    void countRequests(long changeBytes) {
        requestBytes.addAndGet(changeBytes);
    }

    /** Responses do not count: a read can wait for room, but a request that has begun to arrive can only be refused. */
    boolean isFullOfRequests() {
        return requestBytes.get() >= max;
    }

    boolean isExceeded() {
        return bytes.get() >= max;
    }

    /** Whether there was so much before this large answer that it must not be added, wherever the others came from. */
    boolean isFullBefore(long answerBytes) {
        return (bytes.get() - requestBytes.get() - answerBytes) / 2 >= max;
    }

    /** Has a connection look again, once, when there is room. */
    void await(ClientConnection connection) {
        waiting.add(connection);
        if (!isExceeded() && waiting.remove(connection)) {
            // It became free before this was known.
            connection.advanceLater();
        }
    }

    long bytes() {
        return bytes.get();
    }
}
