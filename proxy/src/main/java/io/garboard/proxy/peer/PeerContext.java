package io.garboard.proxy.peer;

import io.garboard.core.peer.PeerHandler;
import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * The dependencies that the components of one member's peer network share.
 *
 * @param process a random ID that distinguishes this process from others with the same member ID
 * @param loop runs the streams and calls to other members
 * @param blocking runs file I/O
 * @param jitter randomizes the reconnect backoff; confined to {@code loop}
 */
record PeerContext(
        PeerConfig config,
        String process,
        PeerUrlFlags flags,
        PeerHandler handler,
        PeerMetrics metrics,
        PeerClients clients,
        EventLoop loop,
        Executor blocking,
        RandomGenerator jitter) {}
