package io.garboard.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.error.EtcdError;
import io.garboard.core.task.MemberThreads;
import io.garboard.etcd.rpc.StatusResponse;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class UpstreamMonitorTest {

    @Test
    void aFailureAfterOneTimeoutIsAnOutage() throws Exception {
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (FakeEtcd etcd = new FakeEtcd(10)) {
            UpstreamEndpoints endpoints = new UpstreamEndpoints(
                    new UpstreamConfig(List.of(etcd.url), FakeEtcd.NO_TLS, null), loop, Transport.GRPC_JAVA);
            try (UpstreamMonitor monitor = new UpstreamMonitor(() -> endpoints, MemberThreads.system())) {
                new Thread(new FutureTask<>(() -> {
                            monitor.start(Long.MAX_VALUE);
                            return true;
                        }))
                        .start();
                // The loop leaves its last call to time out.
                for (FakeEtcd.Call call = etcd.calls.take(); !monitor.hasLeader(); call = etcd.calls.take()) {
                    call.answer(StatusResponse.newBuilder()
                            .setVersion("3.5.0")
                            .setLeader(1)
                            .build());
                }
                etcd.calls.take().refuse(EtcdError.STOPPED);
                etcd.calls.take().refuse(EtcdError.STOPPED);

                assertThat(monitor.hasLeader()).isFalse();
            } finally {
                endpoints.close();
            }
        } finally {
            var unused = loop.shutdownGracefully(1, 5, TimeUnit.SECONDS);
        }
    }
}
