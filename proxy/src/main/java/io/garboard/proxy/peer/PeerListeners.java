package io.garboard.proxy.peer;

import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.garboard.config.ListenUrl;
import io.garboard.proxy.ConnectionLimits;
import io.garboard.proxy.Keepalive;
import io.garboard.proxy.ListenerPorts;
import io.garboard.proxy.tls.PeerTls;
import io.garboard.proxy.transport.ConnectionGuard;
import io.garboard.proxy.transport.EventLoops;
import io.garboard.proxy.transport.FrameService;
import io.garboard.proxy.transport.OpenConnections;
import io.garboard.proxy.transport.PingPolicy;
import io.garboard.proxy.transport.SocketOptions;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP server that listens on the peer URLs. Confined to the thread that starts and stops the network. */
final class PeerListeners {

    private static final Logger LOG = LoggerFactory.getLogger(PeerListeners.class);

    /** The maximum HTTP/2 frame size. Frames are delivered whole, so larger ones make a slow link look silent. */
    private static final int FRAME_BYTES = 64 << 10;

    private static final int STREAM_WINDOW_BYTES = 4 << 20;
    private static final int CONNECTION_WINDOW_BYTES = 16 << 20;

    /** The connection limit. Each peer needs two for messages and one for snapshots; the rest is for reconnects. */
    private static final int MAX_CONNECTIONS = 128;
    /** The minimum interval between a peer's HTTP/2 pings. Members ping at most once a second. */
    private static final long MIN_PING_MILLIS = 500;

    private static final int MAX_STREAMS = 10_000;
    private static final int MAX_HEADER_BYTES = 1 << 16;

    private final PeerConfig config;
    private final @Nullable PeerTls tls;
    private final Executor blocking;
    private final Consumer<ServerBuilder> services;
    private final OpenConnections openConnections =
            new OpenConnections(ConnectionLimits.DEFAULT.withMaxConnections(MAX_CONNECTIONS));
    private final EventLoopGroup loop;
    private @Nullable Server server;
    private List<ListenUrl> urls = List.of();

    /** @param loop serves the connections; the caller must shut it down */
    PeerListeners(
            PeerConfig config,
            @Nullable PeerTls tls,
            EventLoopGroup loop,
            Executor blocking,
            Consumer<ServerBuilder> services) {
        this.loop = loop;
        this.config = config;
        this.tls = tls;
        this.blocking = blocking;
        this.services = services;
    }

    void open() throws IOException {
        List<ListenUrl> wanted = config.listenUrls();
        if (wanted.isEmpty()) {
            return;
        }
        Server built = build(wanted);
        try {
            built.start().join();
        } catch (CompletionException e) {
            throw new IOException("cannot listen for peers on " + wanted + ": " + ConnectionFailures.text(e), e);
        }
        server = built;
        urls = ListenerPorts.bound(wanted, built);
        LOG.info("listening for peers on {}", urls);
    }

    private Server build(List<ListenUrl> wanted) throws IOException {
        ServerBuilder builder = Server.builder()
                .workerGroup(loop, false)
                .bossGroupFactory(EventLoops::acceptor)
                // Discard Armeria's metrics: the etcd-compatible ones replace them.
                .meterRegistry(new CompositeMeterRegistry())
                .maxRequestLength(0)
                .requestTimeoutMillis(0)
                .idleTimeoutMillis(0)
                .connectionDrainDurationMicros(0)
                .http2MaxFrameSize(FRAME_BYTES)
                .http2MaxHeaderListSize(MAX_HEADER_BYTES)
                .http2MaxStreamsPerConnection(MAX_STREAMS)
                .http2InitialStreamWindowSize(STREAM_WINDOW_BYTES)
                .http2InitialConnectionWindowSize(CONNECTION_WINDOW_BYTES)
                // No limit on RST_STREAM: a member that cancels many calls must not lose its connection.
                .http2MaxResetFramesPerWindow(0, 0)
                .gracefulShutdownTimeout(Duration.ZERO, Duration.ZERO)
                .disableServerHeader()
                .disableDateHeader();
        openConnections.configure(
                builder,
                new ConnectionGuard.Rules(
                        new PingPolicy.Pace(MIN_PING_MILLIS, MIN_PING_MILLIS),
                        Keepalive.DEFAULT,
                        MAX_STREAMS,
                        FrameService.NONE));
        if (tls != null && wanted.stream().anyMatch(url -> url.scheme().isTls())) {
            tls.configure(builder);
        }
        if (config.reusePort()) {
            SocketOptions.reusePort(builder);
        }
        ListenerPorts.add(wanted, builder);
        services.accept(builder);
        var security = config.tls();
        if (security != null && security.verifyClientAddresses()) {
            builder.decorator(delegate -> new ClientAddressCheck(delegate, blocking));
        }
        return builder.build();
    }

    /** Returns the listen URLs, with the ports that were actually bound. */
    List<ListenUrl> urls() {
        return urls;
    }

    void close() {
        if (server != null) {
            server.stop().join();
        }
    }
}
