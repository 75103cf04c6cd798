package io.garboard.bench.server;

import io.garboard.bench.load.ProcessUsage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The running members that a workload drives. */
public interface Servers extends AutoCloseable {

    /** Returns the members' client addresses. */
    List<InetSocketAddress> addresses();

    /** Returns the TLS context for connections to the members, or null for plaintext. */
    @Nullable
    SSLContext tls();

    /** Returns the auth token that requests must carry, or null if authentication is disabled. */
    default @Nullable String token() {
        return null;
    }

    /** Returns the members' total resource usage so far, or {@link ProcessUsage#UNKNOWN} for external servers. */
    ProcessUsage usage() throws IOException;

    /** Returns the time from launch until every member has served a linearizable read; 0 for external servers. */
    long readyNanos();

    /** Restarts the members on their data, and measures {@link #readyNanos} again. Throws for external servers. */
    void restart() throws IOException, InterruptedException;

    @Override
    void close();
}
