package io.garboard.proxy;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.grpc.GrpcClients;
import io.garboard.client.UpstreamConfig;
import io.garboard.client.UpstreamMember;
import io.garboard.config.ListenUrl;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.task.MemberThreads;
import io.garboard.etcdproxy.takeover.UpstreamSuccession;
import io.garboard.proxy.metrics.MetricsRegistry;
import io.garboard.proxy.tls.ClientTlsFiles;
import io.garboard.proxy.tls.TlsConfig;
import io.garboard.proxy.transport.EventLoops;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A proxy in front of others, over real connections on both sides. */
final class UpstreamChain implements AutoCloseable {

    private final UpstreamMember upstream;
    private final ApiListeners server;
    private final ClientFactory clients = ClientFactory.builder()
            .idleTimeoutMillis(0)
            .http2InitialConnectionWindowSize(1 << 24)
            .build();

    /** Its upstream is these. */
    UpstreamChain(RunningProxy... members) throws Exception {
        this(cluster(members), null);
    }

    UpstreamChain(UpstreamConfig first, @Nullable UpstreamConfig successor) throws Exception {
        EventLoops loops = new EventLoops(1, "chain");
        UpstreamSuccession route = new UpstreamSuccession(first, successor, loops.group());
        upstream = new UpstreamMember(route, MemberThreads.system());
        route.start(MemberThreads.system());
        upstream.awaitResponse(60_000);
        ApiConfig config = new ApiConfigBuilder(RunningProxy.VERSIONS)
                .clientUrls(List.of(ListenUrl.parse("http://127.0.0.1:0")))
                .build();
        server = new ApiListeners(
                config, loops, upstream, new MetricsRegistry(), null, null, null, null, KubernetesPrefixes.DEFAULT);
        server.start();
    }

    static UpstreamChain withSuccessor(RunningProxy upstream, RunningProxy successor) throws Exception {
        return new UpstreamChain(cluster(upstream), cluster(successor));
    }

    private static UpstreamConfig cluster(RunningProxy... members) {
        return clusterFor(null, members);
    }

    static UpstreamConfig clusterFor(UpstreamConfig.User user, RunningProxy... members) {
        return new UpstreamConfig(
                Stream.of(members).map(RunningProxy::url).toList(),
                new ClientTlsFiles(TlsConfig.of(TlsConfig.NO_FILE, TlsConfig.NO_FILE)),
                user);
    }

    UpstreamMember upstream() {
        return upstream;
    }

    <T> T client(Class<T> stub) {
        return GrpcClients.builder(
                        "gproto+http://127.0.0.1:" + server.clientUrls().get(0).port())
                .factory(clients)
                .responseTimeoutMillis(0)
                .maxResponseLength(0)
                .build(stub);
    }

    @Override
    public void close() {
        clients.close();
        upstream.close();
        server.stop();
    }
}
