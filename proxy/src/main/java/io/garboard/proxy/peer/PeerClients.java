package io.garboard.proxy.peer;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.garboard.proxy.tls.PeerTls;
import io.garboard.proxy.transport.EventLoops;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Opens connections to other members, and owns their threads. Thread-safe. */
final class PeerClients {

    private final PeerConfig.Timing timing;
    private final @Nullable PeerTls tls;
    /** The thread for Raft message streams and calls. Snapshots have their own. */
    private final EventLoopGroup messageLoop = new EventLoops(1, "garboard-peers").group();

    private final EventLoopGroup snapshotLoop = new EventLoops(1, "garboard-peer-snapshots").group();

    PeerClients(PeerConfig.Timing timing, @Nullable PeerTls tls) {
        this.timing = timing;
        this.tls = tls;
    }

    /** @param loop {@link #loop()} or {@link #snapshotLoop()} */
    PeerConnection connect(PeerEndpoint peer, EventLoop loop) {
        return PeerConnection.open(peer, tls, timing.connectMillis(), loop);
    }

    EventLoop loop() {
        return messageLoop.next();
    }

    EventLoop snapshotLoop() {
        return snapshotLoop.next();
    }

    /** Closes all connections by shutting down the event loops, and waits up to two seconds for each loop. */
    void close() {
        List.of(messageLoop.shutdownGracefully(0, 1, SECONDS), snapshotLoop.shutdownGracefully(0, 1, SECONDS))
                .forEach(end -> end.awaitUninterruptibly(2, SECONDS));
    }
}
