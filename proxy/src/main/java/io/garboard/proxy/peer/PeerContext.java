package io.garboard.proxy.peer;

import io.garboard.core.peer.PeerHandler;
import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * What the parts of one member's network share.
 *
 * @param process tells this start from every other with the same member id
 * @param loop runs the streams and calls to other members
 * @param blocking for reading and writing files
 * @param jitter spreads attempts to connect; used on the loop alone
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
