package io.garboard.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.CombinedChannelDuplexHandler;
import io.netty.channel.socket.ChannelOutputShutdownException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restricts an HTTP/1.1 connection where Armeria allows more than etcd does. Confined to the event loop.
 *
 * <p>Armeria starts every pipelined request, and buffers the responses until the client reads them, so one connection
 * could exhaust memory. This handler closes a connection that has too many outstanding requests.
 *
 * <p>Armeria also allows an upgrade to HTTP/2. A reverse proxy that forwards only some paths, but passes the Upgrade
 * header, would thereby expose the whole gRPC API ("h2c smuggling"). This handler removes that header.
 */
final class Http1Guard extends ChannelDuplexHandler {

    private static final Logger LOG = LoggerFactory.getLogger(Http1Guard.class);

    /** The pipelining limit. Health probes and browsers pipeline only a few requests, if any. */
    private static final int MAX_OUTSTANDING = 16;

    private final ConnectionGuard connection;
    private int outstanding;

    private Http1Guard(ConnectionGuard connection) {
        this.connection = connection;
    }

    /**
     * Returns a handler that adds the guard if the connection uses HTTP/1.1, and then removes itself. Armeria adds its
     * codec only after it has detected the protocol, from the first bytes or by ALPN.
     */
    static ChannelInboundHandlerAdapter installer(ConnectionGuard connection) {
        return new Installer(connection);
    }

    private static final class Installer extends ChannelInboundHandlerAdapter {

        private final ConnectionGuard connection;

        /** The number of bytes that Armeria still needs to detect the protocol. */
        private int missingBytes = 4;

        private Installer(ConnectionGuard connection) {
            this.connection = connection;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object msg) {
            ByteBuf bytes = (ByteBuf) msg;
            int first = Math.min(missingBytes, bytes.readableBytes());
            missingBytes -= first;
            ctx.fireChannelRead(bytes.readRetainedSlice(first));
            if (missingBytes > 0) {
                bytes.release();
                return;
            }
            // Armeria's HTTP/1.1 codec is the only CombinedChannelDuplexHandler in the pipeline.
            ChannelHandlerContext http1 = ctx.pipeline().context(CombinedChannelDuplexHandler.class);
            if (http1 != null) {
                // A response may stream for days, and HTTP/1.1 has no pings: only TCP keepalive detects a dead client.
                ctx.channel().config().setOption(ChannelOption.SO_KEEPALIVE, true);
                ctx.pipeline().addAfter(http1.name(), null, new Http1Guard(connection));
                ctx.pipeline().addAfter(http1.name(), null, new JsonLineChunks());
            }
            ctx.fireChannelRead(bytes);
            ctx.pipeline().remove(this);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object msg) {
        if (msg instanceof HttpRequest request) {
            request.headers().remove(HttpHeaderNames.UPGRADE);
            count(1);
        }
        if (outstanding <= MAX_OUTSTANDING) {
            ctx.fireChannelRead(msg);
            return;
        }
        ReferenceCountUtil.release(msg);
        if (ctx.channel().isActive()) {
            LOG.warn(
                    "closing connection to {}: more than {} pipelined requests",
                    ctx.channel().remoteAddress(),
                    MAX_OUTSTANDING);
            ctx.close().addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
        }
    }

    /** Counts a request as done once its response is written. A failed write does not count: the connection is lost. */
    @Override
    public void write(ChannelHandlerContext ctx, Object msg, ChannelPromise promise) throws Exception {
        if (msg instanceof HttpResponse response && connection.isStopping()) {
            // "Connection: close" is HTTP/1.1's equivalent of GOAWAY.
            HttpUtil.setKeepAlive(response, false);
        }
        if (endsResponse(msg)) {
            promise.addListener(written -> count(written.isSuccess() ? -1 : 0));
        }
        super.write(ctx, msg, promise);
    }

    /** Suppresses the error from a client that disconnects during a response. The connection is closed anyway. */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!(cause instanceof ChannelOutputShutdownException)) {
            ctx.fireExceptionCaught(cause);
        }
    }

    private void count(int change) {
        outstanding += change;
        connection.http1Requests(outstanding);
    }

    private static boolean endsResponse(Object msg) {
        boolean informational =
                msg instanceof HttpResponse response && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
        return msg instanceof LastHttpContent && !informational;
    }
}
