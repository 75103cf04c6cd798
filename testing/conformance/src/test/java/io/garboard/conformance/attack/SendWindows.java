package io.garboard.conformance.attack;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * How much a server takes at the moment, on a connection and on each of its streams (RFC 9113, section 5.2). Thread-safe.
 */
final class SendWindows {

    private static final int INITIAL_BYTES = 65_535;

    private long connection = INITIAL_BYTES;
    private int initial = INITIAL_BYTES;
    /** Beside the initial window, which the server may change for all streams at once. */
    private final Map<Integer, Long> streams = new HashMap<>();

    synchronized void setInitial(int bytes) {
        initial = bytes;
        notifyAll();
    }

    /** Stream 0 is the connection. */
    synchronized void open(int stream, int bytes) {
        if (stream == 0) {
            connection += bytes;
        } else {
            streams.merge(stream, (long) bytes, Long::sum);
        }
        notifyAll();
    }

    /** Takes up to this much, as soon as there is any; 0 if no window has opened for the given time. */
    synchronized int take(int stream, int mostBytes, long patienceMillis) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMillis);
        while (available(stream) <= 0 && System.nanoTime() < deadlineNanos) {
            TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
        }
        int bytes = (int) Math.max(0, Math.min(mostBytes, available(stream)));
        connection -= bytes;
        streams.merge(stream, (long) -bytes, Long::sum);
        return bytes;
    }

    private long available(int stream) {
        return Math.min(connection, initial + streams.getOrDefault(stream, 0L));
    }
}
