package io.garboard.proxy.call;

import io.garboard.proxy.transport.ClientConnection;

/** One call's share of its connection's memory limit. Confined to the event loop. */
final class Backpressure {
    private final ClientConnection connection;
    private final Runnable resume;
    private boolean paused;
    private long retainedBytes;

    Backpressure(ClientConnection connection, Runnable onWritable) {
        this.connection = connection;
        this.resume = () -> {
            paused = false;
            onWritable.run();
        };
    }

    /** Whether the connection can buffer another response. If not, {@code onWritable} follows. */
    boolean isWritable() {
        paused = paused || !connection.isFree(false, resume);
        return !paused;
    }

    /** Charges request bytes until {@link #release}; false if they exceed the limit. */
    boolean retain(long bytes) {
        boolean fits = connection.retain(bytes);
        retainedBytes += fits ? bytes : 0;
        return fits;
    }

    void release() {
        if (retainedBytes > 0) {
            connection.releaseRetained(retainedBytes);
        }
    }
}
