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
final class SilenceMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(SilenceMonitor.class);
    private static final long PING_DATA = 0x6761726264L;

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler http2;
    private final long intervalNanos;
    private final long timeoutNanos;
    private final LongSupplier lastHeardNanos;
    private final Runnable close;
    private @Nullable Future<?> next;

    SilenceMonitor(
            ChannelHandlerContext ctx,
            Http2ConnectionHandler http2,
            Keepalive keepalive,
            LongSupplier lastHeardNanos,
            Runnable close) {
        this.close = close;
        this.ctx = ctx;
        this.http2 = http2;
        this.lastHeardNanos = lastHeardNanos;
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
        long silentNanos = System.nanoTime() - lastHeardNanos.getAsLong();
        if (silentNanos < intervalNanos) {
            schedule(this::pingIfSilent, intervalNanos - silentNanos);
            return;
        }
        ChannelHandlerContext context = ctx.pipeline().context(http2);
        if (context != null) {
            long heardBeforeNanos = lastHeardNanos.getAsLong();
            http2.encoder()
                    .writePing(context, false, PING_DATA, context.newPromise())
                    .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
            context.flush();
            schedule(() -> closeIfStillSilent(heardBeforeNanos), timeoutNanos);
        }
    }

    private void closeIfStillSilent(long heardBeforeNanos) {
        if (lastHeardNanos.getAsLong() == heardBeforeNanos) {
            LOG.warn(
                    "closing connection to {}: keepalive ping timed out",
                    ctx.channel().remoteAddress());
            close.run();
        } else {
            schedule(this::pingIfSilent, intervalNanos);
        }
    }
}
