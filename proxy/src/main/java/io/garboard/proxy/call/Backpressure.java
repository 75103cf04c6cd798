package io.garboard.proxy.call;

import io.garboard.proxy.transport.ClientConnection;
import java.util.function.LongSupplier;

/** One call's share of its connection's memory limit. Confined to the event loop. */
final class Backpressure {
    private final ClientConnection connection;
    private final LongSupplier nextResponseBytes;
    private final Runnable resume;
    private boolean paused;
    private long retainedBytes;
    private int readAheadBytes;

    Backpressure(ClientConnection connection, LongSupplier nextResponseBytes, Runnable onWritable) {
        this.connection = connection;
        this.nextResponseBytes = nextResponseBytes;
        this.resume = () -> {
            paused = false;
            onWritable.run();
        };
    }

    /** Returns whether the connection can buffer another response. If not, {@code onWritable} is called later. */
    boolean isWritable() {
        paused = paused || !connection.isFree(waitsLikeLongRead(), resume);
        return !paused;
    }

    /** Any connection may buffer one response, but those of many connections together would exhaust direct memory. */
    boolean waitsLikeLongRead() {
        return connection.isTooFullFor(nextResponseBytes);
    }

    /** Counts request bytes against the connection's limit until {@link #release}; false if they do not fit. */
    boolean retain(long bytes) {
        boolean fits = connection.retain(bytes);
        retainedBytes += fits ? bytes : 0;
        return fits;
    }

    /**
     * Returns the size of the stream's next chunk. A chunk larger than the flow-control window stays in memory while
     * the client is not reading, so only a few streams per connection may send one. Other streams get at most three
     * quarters of their window, since even a few unsent bytes would keep the whole chunk in memory.
     */
    int nextChunkBytes(int wantedBytes, int windowBytes) {
        endReadAhead();
        int withinWindow = Math.max(1, windowBytes / 4 * 3);
        if (wantedBytes > withinWindow && connection.beginReadAhead(wantedBytes)) {
            readAheadBytes = wantedBytes;
            return wantedBytes;
        }
        return Math.min(wantedBytes, withinWindow);
    }

    private void endReadAhead() {
        connection.endReadAhead(readAheadBytes);
        readAheadBytes = 0;
    }

    void release() {
        endReadAhead();
        if (retainedBytes > 0) {
            connection.releaseRetained(retainedBytes);
        }
    }
}
