package io.garboard.proxy.peer;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.util.EventLoopGroups;
import io.garboard.proxy.tls.PeerTls;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.resolver.DefaultAddressResolverGroup;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connections to other members: a pool of its own for each stream and for snapshots, so that none waits for another.
 *
 * <p>The pools are made together, when one is first asked for or by {@link #prepare}: that takes longer than everything
 * else that a member does to be ready, and a member that is alone needs none. Thread-safe.
 */
final class PeerClients {

    /** The library's lowest. For connections of calls, which have no probes. */
    private static final long MIN_PING_MILLIS = 1_000;

    private static final int WINDOW_BYTES = 1 << 20;

    private final PeerConfig.Timing timing;
    private final @Nullable PeerTls tls;
    /** One thread for the streams and calls, one for snapshots. */
    private final EventLoopGroup messageLoop = EventLoopGroups.newEventLoopGroup(1, "garboard-peers", true);

    private final EventLoopGroup snapshotLoop = EventLoopGroups.newEventLoopGroup(1, "garboard-peer-snapshots", true);
    private @Nullable Pools pools;
    private boolean closed;

    private record Pools(Map<StreamKind, ClientFactory> streams, ClientFactory snapshots) {}

    PeerClients(PeerConfig.Timing timing, @Nullable PeerTls tls) {
        this.timing = timing;
        this.tls = tls;
    }

    /**
     * Makes the pools now. Not on a loop, and not beside others that may be the first to use the library: see {@link
     * io.garboard.proxy.WarmUp}.
     */
    void prepare() {
        var unused = pools();
    }

    private synchronized Pools pools() {
        if (closed) {
            throw new IllegalStateException("the network is closed");
        }
        Pools made = pools;
        if (made == null) {
            Map<StreamKind, ClientFactory> streams = new EnumMap<>(StreamKind.class);
            for (StreamKind kind : StreamKind.values()) {
                streams.put(kind, factory(timing, tls, messageLoop));
            }
            made = new Pools(streams, factory(timing, tls, snapshotLoop));
            pools = made;
        }
        return made;
    }

    static ClientFactory factory(PeerConfig.Timing timing, @Nullable PeerTls tls, EventLoopGroup loop) {
        ClientFactoryBuilder builder = ClientFactory.builder()
                .workerGroup(loop, false)
                // Endpoints come resolved. The default would set up Netty's DNS client, with its public fallback.
                .addressResolverGroupFactory(unused -> DefaultAddressResolverGroup.INSTANCE)
                .connectTimeoutMillis(timing.connectMillis())
                .idleTimeoutMillis(0)
                .http2GracefulShutdownTimeoutMillis(0)
                .pingIntervalMillis(Math.max(MIN_PING_MILLIS, timing.silenceMillis()))
                // Else the library has the kernel send probes at the same interval, which that takes for seconds and
                // may refuse; then there is no connection. The pings find a dead line without them.
                .channelOption(ChannelOption.SO_KEEPALIVE, false)
                .http2InitialStreamWindowSize(WINDOW_BYTES)
                .http2InitialConnectionWindowSize(WINDOW_BYTES * 4)
                // The library's own meters are not wanted: etcd's take their place.
                .meterRegistry(new CompositeMeterRegistry());
        if (tls != null) {
            tls.configure(builder);
        }
        return builder.build();
    }

    /** A client for one address of a member, without time limits of its own. */
    static WebClient client(PeerEndpoint peer, ClientFactory factory) {
        return WebClient.builder(peer.protocol(), peer.endpoint())
                .factory(factory)
                .responseTimeoutMillis(0)
                .writeTimeoutMillis(0)
                .maxResponseLength(0)
                .build();
    }

    EventLoop loop() {
        return messageLoop.next();
    }

    EventLoop snapshotLoop() {
        return snapshotLoop.next();
    }

    ClientFactory stream(StreamKind kind) {
        return Objects.requireNonNull(pools().streams().get(kind));
    }

    ClientFactory snapshots() {
        return pools().snapshots();
    }

    /** Closes all connections; nothing is called back any more afterwards. */
    void close() {
        Pools made = end();
        Stream<ClientFactory> factories = made == null
                ? Stream.of()
                : Stream.concat(made.streams().values().stream(), Stream.of(made.snapshots()));
        close(factories, messageLoop, snapshotLoop);
    }

    /** Closes clients, and then their threads. */
    static void close(Stream<ClientFactory> factories, EventLoopGroup... loops) {
        CompletableFuture.allOf(factories.map(ClientFactory::closeAsync).toArray(CompletableFuture<?>[]::new))
                .join();
        List<Future<?>> ends = new ArrayList<>();
        for (EventLoopGroup loop : loops) {
            ends.add(loop.shutdownGracefully(0, 1, SECONDS));
        }
        ends.forEach(end -> end.awaitUninterruptibly(2, SECONDS));
    }

    private synchronized @Nullable Pools end() {
        closed = true;
        return pools;
    }
}
