package io.garboard.proxy;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.garboard.core.task.HeapShare;
import java.lang.management.ManagementFactory;

/**
 * What the connections of all clients together, and one of them alone, may take of the process.
 *
 * @param maxConnections open at a time on all listeners for clients ({@code --max-connections})
 * @param establishMillis how long a new connection may take until its first request, or HTTP/2's preface, is here ({@code
 *     --connection-timeout})
 * @param connectionBytes of requests that are coming in, and as much again of answers that are not sent yet, for one
 *     connection ({@code --max-connection-buffer-bytes})
 * @param allBytes the same for all connections together ({@code --max-buffer-bytes})
 * @param explicit whether the operator chose {@code maxConnections}; if so, a full heap does not lower it
 */
public record ConnectionLimits(
        int maxConnections, long establishMillis, long connectionBytes, long allBytes, boolean explicit) {

    /** Of the heap, for a stream that is open. */
    private static final int STREAM_BYTES = 8 << 10;

    /** For a process of which nothing is known. */
    public static final ConnectionLimits DEFAULT = new ConnectionLimits(10_000, 20_000, 64L << 20, 256L << 20);

    public ConnectionLimits {
        if (maxConnections <= 0 || establishMillis <= 0) {
            throw new IllegalArgumentException("max-connections: " + maxConnections + ", connection-timeout: "
                    + establishMillis + " ms (expected: > 0)");
        }
        if (connectionBytes <= 0 || allBytes < connectionBytes) {
            throw new IllegalArgumentException("max-connection-buffer-bytes: " + connectionBytes
                    + ", max-buffer-bytes: " + allBytes + " (expected: > 0, and at least as much for all as for one)");
        }
    }

    public ConnectionLimits(int maxConnections, long establishMillis, long connectionBytes, long allBytes) {
        this(maxConnections, establishMillis, connectionBytes, allBytes, false);
    }

    /** The same for others. */
    public ConnectionLimits withMaxConnections(int max) {
        return new ConnectionLimits(max, establishMillis, connectionBytes, allBytes);
    }

    /** How many streams all connections together may have open: they take a quarter of the heap. */
    public int allStreams() {
        return (int) Math.min(Integer.MAX_VALUE, HeapShare.usableBytes() / 4 / STREAM_BYTES);
    }

    /** The JVM takes the heap's limit where it is given none. */
    public static long directMemoryBytes() {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        long given = jvm == null
                ? 0
                : Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
        return given > 0 ? given : Runtime.getRuntime().maxMemory();
    }
}
