package io.garboard.server.wiring;

import io.garboard.core.service.RequestContext;
import io.garboard.migration.Cluster;
import io.garboard.proxy.ListenUrl;
import io.garboard.proxy.tls.TlsConfig;
import io.garboard.proxy.transport.EventLoops;
import io.garboard.proxy.upstream.UpstreamConfig;
import io.garboard.proxy.upstream.UpstreamConfig.User;
import io.garboard.proxy.upstream.UpstreamMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A cluster that is reached by its clients' addresses, for a command that works on it as a whole. */
public final class RemoteCluster implements AutoCloseable {

    private static final long ANSWER_MILLIS = 10_000;

    private final EventLoops loops;
    private final UpstreamMember member;
    private final Cluster cluster;

    /**
     * How it is spoken to.
     *
     * @param endpoints URLs with commas between them
     * @param cacert who may sign its certificates; null for those whom Java trusts
     * @param cert with {@code key}, what is shown to it; null for nothing
     * @param user {@code NAME:PASSWORD}; null for nobody
     */
    public record Access(
            String endpoints,
            @Nullable Path cacert,
            @Nullable Path cert,
            @Nullable Path key,
            @Nullable String user) {

        private UpstreamConfig config() throws IOException {
            TlsConfig tls = TlsConfig.ofClient(
                    cert == null ? TlsConfig.NO_FILE : cert, key == null ? TlsConfig.NO_FILE : key, cacert);
            try {
                List<ListenUrl> urls = Stream.of(endpoints.split(",", -1))
                        .map(ListenUrl::parse)
                        .toList();
                return new UpstreamConfig(urls, tls, user == null ? null : parseUser(user));
            } catch (IllegalArgumentException e) {
                throw new IOException(e.getMessage(), e);
            }
        }

        private static User parseUser(String text) {
            try {
                return User.parse(text);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("--user: " + e.getMessage(), e);
            }
        }
    }

    /** @throws IOException if nobody answers there. A user that is not taken is told by the first request */
    public RemoteCluster(Access access) throws IOException, InterruptedException {
        this(access, ANSWER_MILLIS);
    }

    /** Waits without a time limit for a cluster that is yet to be started. */
    public static RemoteCluster await(Access access) throws IOException, InterruptedException {
        return new RemoteCluster(access, Long.MAX_VALUE);
    }

    private RemoteCluster(Access access, long timeoutMillis) throws IOException, InterruptedException {
        loops = new EventLoops(1, "cluster");
        member = new UpstreamMember(access.config(), null, loops);
        try {
            member.awaitAnswer(timeoutMillis);
            cluster = new Cluster(access.endpoints, member, RequestContext.INTERNAL);
        } catch (IOException | InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    public Cluster cluster() {
        return cluster;
    }

    @Override
    public void close() {
        member.close();
        var unused = loops.close();
    }
}
