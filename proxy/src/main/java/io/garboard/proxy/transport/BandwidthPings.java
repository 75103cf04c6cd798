package io.garboard.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delays acknowledging grpc-go's bandwidth estimation pings while a connection has little traffic. grpc-go pings after
 * every response unless a ping is outstanding, which doubles the wake-ups and system calls on both sides. It uses the
 * pings only to grow its window, so they are acknowledged promptly once enough is sent for the window to matter.
 * Keepalive pings have a different payload. Confined to the event loop.
 *
 * <p>Source: {@code internal/transport/bdp_estimator.go} of grpc-go.
 */
final class BandwidthPings {

    static final long PAYLOAD = 0x02041010090e0707L;

    /** How many initial pings are acknowledged at once, because grpc-go averages its first RTT samples. */
    static final int PROMPT_ACKS = 10;

    /** A delayed ACK is sent once this many bytes have been sent since the ping: 1/4 of a client's initial window. */
    static final int BUSY_BYTES = 16 << 10;

    static final long DELAY_MILLIS = 200;

    private static final int FRAME_HEADER_BYTES = 9;
    private static final ByteBuf ACK =
            Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump("00000806010000000002041010090e0707"));

    private final ScheduledExecutorService eventLoop;
    private final Runnable acknowledge;
    private int promptAcks = PROMPT_ACKS;
    private long sentBytes;
    private @Nullable Future<?> delayed;

    /** The bytes left in the current frame, tracked because a payload may look like a ping acknowledgement. */
    private long frameBytesLeft;

    /** @param acknowledge writes and flushes a ping acknowledgement, which passes through {@link #withholds} too */
    BandwidthPings(ScheduledExecutorService eventLoop, Runnable acknowledge) {
        this.eventLoop = eventLoop;
        this.acknowledge = acknowledge;
    }

    /** Call with every outbound buffer. Returns true for an ACK that the caller must drop; it is resent later. */
    boolean withholds(ByteBuf bytes) {
        if (frameBytesLeft == 0 && bytes.equals(ACK)) {
            return delays();
        }
        // Netty begins each frame with a buffer that holds its whole header.
        if (frameBytesLeft == 0 && bytes.readableBytes() >= FRAME_HEADER_BYTES) {
            frameBytesLeft = FRAME_HEADER_BYTES + (long) bytes.getUnsignedMedium(bytes.readerIndex());
        }
        frameBytesLeft -= bytes.readableBytes();
        sentBytes += bytes.readableBytes();
        if (sentBytes >= BUSY_BYTES && delayed != null && delayed.cancel(false)) {
            delayed = null;
            // Deferred, so that the acknowledgement is not written in the middle of a frame.
            eventLoop.execute(this::release);
        }
        return false;
    }

    private boolean delays() {
        boolean prompt = promptAcks > 0 || sentBytes >= BUSY_BYTES || delayed != null;
        promptAcks = Math.max(0, promptAcks - 1);
        sentBytes = 0;
        if (!prompt) {
            delayed = eventLoop.schedule(this::release, DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
        return !prompt;
    }

    private void release() {
        delayed = null;
        promptAcks++;
        acknowledge.run();
    }
}
