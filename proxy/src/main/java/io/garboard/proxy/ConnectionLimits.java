package io.garboard.proxy;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.garboard.core.task.HeapLimit;
import java.lang.management.ManagementFactory;

/**
 * The resource limits of client connections, in total and per connection.
 *
 * @param maxConnections the connections open at once on all client listeners ({@code --max-connections})
 * @param establishMillis the time allowed until a new connection's first request or HTTP/2 preface arrives
 *     ({@code --connection-timeout})
 * @param connectionBytes one connection's buffer limit, which applies separately to incoming requests and to unsent
 *     responses ({@code --max-connection-buffer-bytes})
 * @param allBytes the buffer limit of all connections together ({@code --max-buffer-bytes})
 * @param explicit whether the operator chose {@code maxConnections}; if so, a full heap does not lower it
 */
public record ConnectionLimits(
        int maxConnections, long establishMillis, long connectionBytes, long allBytes, boolean explicit) {

    /** The estimated heap use of one open stream. */
    private static final int STREAM_BYTES = 8 << 10;

    /** Fixed defaults that do not depend on the resources of the process. */
    public static final ConnectionLimits DEFAULT = new ConnectionLimits(10_000, 20_000, 64L << 20, 256L << 20);

    public ConnectionLimits {
        if (maxConnections <= 0 || establishMillis <= 0) {
            throw new IllegalArgumentException("max-connections: " + maxConnections + ", connection-timeout: "
                    + establishMillis + " ms (expected: > 0)");
        }
        if (connectionBytes <= 0 || allBytes < connectionBytes) {
            throw new IllegalArgumentException(
                    "max-connection-buffer-bytes: " + connectionBytes + ", max-buffer-bytes: " + allBytes
                            + " (expected: > 0, and max-buffer-bytes >= max-connection-buffer-bytes)");
        }
    }

    public ConnectionLimits(int maxConnections, long establishMillis, long connectionBytes, long allBytes) {
        this(maxConnections, establishMillis, connectionBytes, allBytes, false);
    }

    public ConnectionLimits withMaxConnections(int max) {
        return new ConnectionLimits(max, establishMillis, connectionBytes, allBytes);
    }

    /** Returns the limit on open streams across all connections: as many as fit into a quarter of the usable heap. */
    public int allStreams() {
        return (int) Math.min(Integer.MAX_VALUE, HeapLimit.STREAMS.value() / STREAM_BYTES);
    }

    /** Returns the JVM's direct memory limit, which defaults to the maximum heap size. */
    public static long directMemoryBytes() {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        long given = jvm == null
                ? 0
                : Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
        return given > 0 ? given : Runtime.getRuntime().maxMemory();
    }
}
