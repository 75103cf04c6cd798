package io.garboard.client;

import io.garboard.config.ListenUrl;
import io.netty.channel.EventLoop;
import io.netty.channel.IoEventLoop;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;

/** The gRPC client implementation to use. ADR 0029 says why there are two. */
public enum Transport {
    GRPC_JAVA,

    /** gRPC directly on Netty's HTTP/2 codec, for the proxy's hot path. Unix sockets still use grpc-java. */
    DIRECT;

    UpstreamConnection connect(EventLoop loop, ListenUrl url, UpstreamConfig config) throws IOException {
        return this == DIRECT && !url.scheme().isUnix()
                ? new DirectConnection(loop, url, config)
                : new GrpcConnection(loop, url, config);
    }

    /** Runs the task on the event loop, inline if already on it. Thread-safe. */
    static void execute(EventLoop loop, Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
        } else {
            loop.execute(task);
        }
    }

    static boolean isEpoll(EventLoop loop) {
        return loop instanceof IoEventLoop io && io.isIoType(EpollIoHandler.class);
    }
}
