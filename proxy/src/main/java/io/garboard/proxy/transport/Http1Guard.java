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
 * Keeps an HTTP/1.1 connection to what etcd lets it do, where the HTTP library allows more.
 *
 * <p>The library begins every request that a client sends without waiting for answers, and keeps the answers until the
 * client takes them: one connection could fill the memory. Here it is closed when too many are unanswered.
 *
 * <p>The library also lets a connection change to HTTP/2. A reverse proxy that passes on some paths alone, but with them
 * the header that asks for this, would so have opened a way to all of gRPC ("h2c smuggling"). Here nobody hears of that
 * header.
 *
 * <p>Confined to the connection's event loop.
 */
final class Http1Guard extends ChannelDuplexHandler {

    private static final Logger LOG = LoggerFactory.getLogger(Http1Guard.class);

    /** Probes and browsers wait for each answer, or go a few requests ahead. */
    private static final int MAX_UNANSWERED = 16;

    private final ConnectionGuard connection;
    private int unanswered;

    private Http1Guard(ConnectionGuard connection) {
        this.connection = connection;
    }

    /**
     * A handler that adds a guard if HTTP/1.1 is spoken, and then goes. The HTTP library tells by the first bytes, or has
     * agreed on the protocol in the TLS handshake, and then adds what reads it.
     */
    static ChannelInboundHandlerAdapter installer(ConnectionGuard connection) {
        return new Installer(connection);
    }

    private static final class Installer extends ChannelInboundHandlerAdapter {

        private final ConnectionGuard connection;

        /** As many as the library looks at. */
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
            // Both directions of HTTP/1.1 are one handler of the library's, and the only one of that kind.
            ChannelHandlerContext http1 = ctx.pipeline().context(CombinedChannelDuplexHandler.class);
            if (http1 != null) {
                // An answer may go on for days, and there are no pings: only the system can tell if the client is gone.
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
        if (unanswered <= MAX_UNANSWERED) {
            ctx.fireChannelRead(msg);
            return;
        }
        ReferenceCountUtil.release(msg);
        if (ctx.channel().isActive()) {
            LOG.warn(
                    "closing connection to {}: more than {} pipelined requests",
                    ctx.channel().remoteAddress(),
                    MAX_UNANSWERED);
            ctx.close().addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
        }
    }

    /** An answer that could not be written does not count: the connection is at its end. */
    @Override
    public void write(ChannelHandlerContext ctx, Object msg, ChannelPromise promise) throws Exception {
        if (msg instanceof HttpResponse response && connection.isStopping()) {
            // HTTP/1.1's GOAWAY.
            HttpUtil.setKeepAlive(response, false);
        }
        if (endsAnswer(msg)) {
            promise.addListener(written -> count(written.isSuccess() ? -1 : 0));
        }
        super.write(ctx, msg, promise);
    }

    /** Who goes in the middle of an answer is nothing to tell of, and the connection is closed anyway. */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!(cause instanceof ChannelOutputShutdownException)) {
            ctx.fireExceptionCaught(cause);
        }
    }

    private void count(int change) {
        unanswered += change;
        connection.http1Requests(unanswered);
    }

    private static boolean endsAnswer(Object msg) {
        boolean goesOn =
                msg instanceof HttpResponse response && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
        return msg instanceof LastHttpContent && !goesOn;
    }
}
