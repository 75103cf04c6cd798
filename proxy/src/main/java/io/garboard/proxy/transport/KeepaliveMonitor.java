package io.garboard.proxy.transport;

import io.garboard.proxy.Keepalive;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pings a client that has been silent for the keepalive interval, and closes the connection if it stays silent. A dead
 * client would otherwise hold its watches forever. Confined to an event loop.
 */
final class KeepaliveMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(KeepaliveMonitor.class);
    private static final long PING_DATA = 0x6761726264L;

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler http2;
    private final long intervalNanos;
    private final long timeoutNanos;
    private final LongSupplier lastReadNanos;
    private final Runnable close;
    private @Nullable Future<?> next;

    KeepaliveMonitor(
            ChannelHandlerContext ctx,
            Http2ConnectionHandler http2,
            Keepalive keepalive,
            LongSupplier lastReadNanos,
            Runnable close) {
        this.close = close;
        this.ctx = ctx;
        this.http2 = http2;
        this.lastReadNanos = lastReadNanos;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(keepalive.intervalMillis());
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(keepalive.timeoutMillis());
    }

    void start() {
        schedule(this::pingIfSilent, intervalNanos);
    }

    void stop() {
        if (next != null) {
            next.cancel(false);
        }
    }

    private void schedule(Runnable task, long delayNanos) {
        next = ctx.channel().eventLoop().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    private void pingIfSilent() {
        long silentNanos = System.nanoTime() - lastReadNanos.getAsLong();
        if (silentNanos < intervalNanos) {
            schedule(this::pingIfSilent, intervalNanos - silentNanos);
            return;
        }
        ChannelHandlerContext context = ctx.pipeline().context(http2);
        if (context != null) {
            long readBeforePingNanos = lastReadNanos.getAsLong();
            http2.encoder()
                    .writePing(context, false, PING_DATA, context.newPromise())
                    .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
            context.flush();
            schedule(() -> closeIfStillSilent(readBeforePingNanos), timeoutNanos);
        }
    }

    private void closeIfStillSilent(long readBeforePingNanos) {
        if (timeoutNanos > 0 && lastReadNanos.getAsLong() == readBeforePingNanos) {
            LOG.warn(
                    "closing connection to {}: keepalive ping timed out",
                    ctx.channel().remoteAddress());
            close.run();
        } else {
            schedule(this::pingIfSilent, intervalNanos);
        }
    }
}
