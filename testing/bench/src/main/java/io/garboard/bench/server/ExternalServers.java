package io.garboard.bench.server;

import io.garboard.bench.load.ProcessUsage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Members that the benchmark did not start. It sends them load, but cannot measure their resource usage. */
public record ExternalServers(
        List<InetSocketAddress> addresses, @Nullable SSLContext tls) implements Servers {

    /** Parses the client URLs. If the first is {@code https}, TLS is used for all, and any certificate is trusted. */
    public static ExternalServers at(List<String> urls) {
        List<InetSocketAddress> addresses =
                urls.stream().map(ExternalServers::address).toList();
        return new ExternalServers(
                addresses, urls.get(0).startsWith("https:") ? TlsMaterial.trustingEverything() : null);
    }

    private static InetSocketAddress address(String url) {
        URI uri = URI.create(url);
        if (uri.getHost() == null || uri.getPort() < 0) {
            throw new IllegalArgumentException("'" + url + "' (expected: http://HOST:PORT)");
        }
        return new InetSocketAddress(uri.getHost(), uri.getPort());
    }

    @Override
    public ProcessUsage usage() {
        return ProcessUsage.UNKNOWN;
    }

    @Override
    public long readyNanos() {
        return 0;
    }

    @Override
    public void restart() throws IOException {
        throw new IOException("an external server cannot be restarted: let the benchmark start it");
    }

    @Override
    public void close() {
        // The benchmark did not start these members, so it does not stop them.
    }
}
