package io.garboard.bench.server;

import io.garboard.bench.load.ProcessUsage;
import io.garboard.bench.wire.Guard;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The running members that a workload drives. */
public interface Servers extends AutoCloseable {

    /** Leases that expire within seconds have ids from {@link #leaseBase} plus this on. */
    long SHORT_LEASES = 1L << 31;

    /** Returns the members' client addresses. */
    List<InetSocketAddress> addresses();

    /** Returns the TLS context for connections to the members, or null for plaintext. */
    @Nullable
    SSLContext tls();

    /** Returns the auth token that requests must carry, or null if authentication is disabled. */
    default @Nullable String token() {
        return null;
    }

    /** Returns what precedes every key. It is empty only for members that the benchmark has started. */
    default String keyPrefix() {
        return "";
    }

    /** Returns whether the members were already running, so that others may rely on them. */
    default boolean isExternal() {
        return false;
    }

    /** Returns the number above which a run has 2^32 lease ids to itself. */
    default long leaseBase() {
        return 0;
    }

    /** Returns what ends a run before it harms the store. */
    default Guard guard() {
        return Guard.NONE;
    }

    /** Gives the {@link #guard} the token for its requests, after authentication was enabled or disabled. */
    default void guardWith(@Nullable String token) throws IOException {}

    /** Returns the members' total resource usage so far, or {@link ProcessUsage#UNKNOWN} for external servers. */
    ProcessUsage usage() throws IOException;

    /** Returns the time from launch until every member has served a linearizable read; 0 for external servers. */
    long readyNanos();

    /** Restarts the members on their data, and measures {@link #readyNanos} again. Throws for external servers. */
    void restart() throws IOException, InterruptedException;

    @Override
    void close() throws IOException;
}
