package io.garboard.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delays the acknowledgement of grpc-go's bandwidth pings while a connection carries little. That client pings after every
 * response unless a ping is outstanding, which doubles the wake-ups and system calls of both sides. It uses the pings only to
 * grow its window, so they are acknowledged promptly once enough is sent for the window to matter. Keepalive pings have another
 * payload. Confined to the event loop.
 *
 * <p>Source: {@code internal/transport/bdp_estimator.go} of grpc-go.
 */
final class BandwidthPings {

    static final long PAYLOAD = 0x02041010090e0707L;

    /** The client averages its first samples, and forgets later ones quickly. */
    static final int PROMPT_ACKS = 10;

    /** A quarter of the client's initial window. */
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

    /** What is left of the frame being written: a user's value may look like an acknowledgement. */
    private long frameBytesLeft;

    /** @param acknowledge writes and flushes an acknowledgement, which comes through {@link #withholds} */
    BandwidthPings(ScheduledExecutorService eventLoop, Runnable acknowledge) {
        this.eventLoop = eventLoop;
        this.acknowledge = acknowledge;
    }

    /** Sees everything that the HTTP/2 handler writes; returns true for what must not be sent now. */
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
            // Not in the middle of a frame.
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
