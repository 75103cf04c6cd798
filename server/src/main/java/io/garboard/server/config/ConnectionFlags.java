package io.garboard.server.config;

import com.sun.management.UnixOperatingSystemMXBean;
import io.garboard.core.task.HeapShare;
import io.garboard.proxy.ConnectionLimits;
import io.garboard.server.flags.FlagValues;
import java.lang.management.ManagementFactory;
import java.util.List;

/** What clients' connections may take: as the flags say, or else what the process has beyond its own needs. */
final class ConnectionFlags {

    /** The engine's and the log's, other members', metrics', and some for what comes unexpectedly. */
    private static final long OWN_FILES = 320;

    private static final int CONNECTIONS_MIN = 32;
    private static final int CONNECTIONS_MAX = 100_000;
    private static final int DEFAULT_CONNECTION_BYTES = 64 << 20;

    /**
     * One part. The others are for answers that are being put together, which nobody has counted yet, and for the pools.
     */
    private static final int DIRECT_MEMORY_PARTS = 6;

    private ConnectionFlags() {}

    static ConnectionLimits limits(FlagValues flags, List<String> warnings) throws ConfigException {
        long all = flags.number("max-buffer-bytes");
        long one = flags.number("max-connection-buffer-bytes");
        if (all < 0 || one < 0) {
            throw new ConfigException("--max-buffer-bytes and --max-connection-buffer-bytes must not be negative");
        }
        long allBytes = all == 0 ? ConnectionLimits.directMemoryBytes() / DIRECT_MEMORY_PARTS : all;
        long oneBytes = one == 0 ? Math.min(DEFAULT_CONNECTION_BYTES, allBytes / 4) : one;
        if (oneBytes > allBytes) {
            throw new ConfigException("--max-connection-buffer-bytes (" + oneBytes
                    + ") must not be more than --max-buffer-bytes (" + allBytes + ")");
        }
        long timeoutMillis = flags.duration("connection-timeout").toMillis();
        if (timeoutMillis <= 0) {
            throw new ConfigException("--connection-timeout must be more than 0 (set to " + timeoutMillis + "ms)");
        }
        int connections =
                BoundedFlags.numberOr(flags, "max-connections", Math.min(connectionsByFiles(), connectionsByHeap()));
        if (connections > connectionsByHeap()) {
            warnings.add("--max-connections is " + connections + ", but the heap holds about " + connectionsByHeap()
                    + ": with more, the process may run out of memory. Raise the memory limit, or lower the flag");
        }
        return new ConnectionLimits(
                connections, timeoutMillis, oneBytes, allBytes, flags.number("max-connections") != 0);
    }

    /** Three fifths of the heap, at what a connection with mutual TLS and a watch takes. */
    private static int connectionsByHeap() {
        return (int) Math.min(Integer.MAX_VALUE, HeapShare.usableBytes() / 5 * 3 / (20 << 10));
    }

    /** Where the system does not say how many files may be open, it is not them that end. */
    private static int connectionsByFiles() {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
            long left = unix.getMaxFileDescriptorCount() - OWN_FILES;
            return (int) Math.max(CONNECTIONS_MIN, Math.min(CONNECTIONS_MAX, left));
        }
        return CONNECTIONS_MAX;
    }
}
