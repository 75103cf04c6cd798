package io.garboard.bench.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC client whose connections are spread round-robin over a cluster's members. It has no thread of its own: the
 * caller opens calls, then calls {@link #poll} until the responses have arrived.
 */
public final class GrpcClient implements AutoCloseable {

    private final Selector selector;
    private final List<Http2Connection> connections = new ArrayList<>();
    private final Map<RpcMethod, byte[]> headerBlocks = new EnumMap<>(RpcMethod.class);
    private Guard guard = Guard.NONE;

    /** Opens the connections. {@code tls} is null for plaintext, and {@code token} is null without authentication. */
    public GrpcClient(
            List<InetSocketAddress> servers,
            @Nullable SSLContext tls,
            @Nullable String token,
            int connectionCount,
            CallListener listener)
            throws IOException {
        selector = Selector.open();
        InetSocketAddress first = servers.get(0);
        for (RpcMethod method : RpcMethod.values()) {
            headerBlocks.put(
                    method,
                    HeaderBlock.of(method.path(), first.getHostString() + ":" + first.getPort(), tls != null, token));
        }
        try {
            for (int i = 0; i < connectionCount; i++) {
                connect(servers.get(i % servers.size()), tls, listener);
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private void connect(InetSocketAddress server, @Nullable SSLContext tls, CallListener listener) throws IOException {
        SocketChannel channel = SocketChannel.open(server);
        try {
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            Link link = tls == null
                    ? new PlainLink(channel)
                    : TlsLink.open(channel, tls, server.getHostString(), server.getPort());
            channel.configureBlocking(false);
            SelectionKey key = channel.register(selector, SelectionKey.OP_READ);
            Http2Connection connection = new Http2Connection(link, key, listener);
            key.attach(connection);
            connections.add(connection);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    /** Makes every {@link #poll} ask {@code guard} first, and returns this client. */
    public GrpcClient guardedBy(Guard guard) {
        this.guard = guard;
        return this;
    }

    private byte[] block(RpcMethod method) {
        return Objects.requireNonNull(headerBlocks.get(method));
    }

    /** Opens a call that sends only this message. */
    public void call(int connection, RpcMethod method, int tag, byte[] message) {
        connections.get(connection).open(block(method), tag, message, true);
    }

    /** Opens a call on which {@link #send} can send more messages, and returns its HTTP/2 stream id. */
    public int stream(int connection, RpcMethod method, int tag, byte[] message) {
        return connections.get(connection).open(block(method), tag, message, false);
    }

    /** Sends another message on a streaming call. Does nothing if the call has ended. */
    public void send(int connection, int stream, byte[] message) {
        connections.get(connection).send(stream, message);
    }

    /** Cancels a call with RST_STREAM, without notifying the listener. */
    public void reset(int connection, int stream) {
        connections.get(connection).reset(stream);
    }

    public int connectionCount() {
        return connections.size();
    }

    /** Flushes requests, waits up to {@code timeoutMillis} (0: no wait), and passes responses to the listener. */
    public void poll(long timeoutMillis) throws IOException {
        guard.check();
        for (Http2Connection connection : connections) {
            connection.flushOrFail();
        }
        if (timeoutMillis > 0) {
            selector.select(GrpcClient::ready, timeoutMillis);
        } else {
            selector.selectNow(GrpcClient::ready);
        }
    }

    private static void ready(SelectionKey key) {
        Http2Connection connection = (Http2Connection) key.attachment();
        if (key.isReadable()) {
            connection.readOrFail();
        }
        connection.flushOrFail();
    }

    @Override
    public void close() throws IOException {
        for (Http2Connection connection : connections) {
            connection.close();
        }
        selector.close();
    }
}
