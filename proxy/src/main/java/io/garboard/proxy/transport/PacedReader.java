package io.garboard.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Hands on what comes in on one connection, as much of it at a time as is fair to the others of the event loop. What has to
 * wait is kept here, which is no more than two reads of the socket: nothing is read from it meanwhile. Confined to the
 * event loop.
 */
final class PacedReader {

    /** Between the turns of who is far ahead of the server: so it is read some hundred requests a second. */
    private static final long AHEAD_TURN_MILLIS = 10;

    private final Channel channel;
    private final ClientConnection client;
    private final Turns turns;
    private final StreamPace pace = new StreamPace();
    /** What waits for the connection's next turn. */
    private final Deque<ByteBuf> unread = new ArrayDeque<>(2);

    private boolean closed;

    PacedReader(Channel channel, ClientConnection client, Turns turns) {
        this.channel = channel;
        this.client = client;
        this.turns = turns;
    }

    /** Takes over {@code bytes}. */
    void read(ChannelHandlerContext ctx, ByteBuf bytes) {
        if (!unread.isEmpty()) {
            unread.add(bytes);
            channel.config().setAutoRead(false);
            return;
        }
        pace.nextTurn(requestsAtOnce());
        if (!readTurn(ctx, bytes)) {
            channel.config().setAutoRead(false);
            readLater(ctx);
        }
    }

    /** How many requests may be read without waiting for a turn. */
    private int requestsAtOnce() {
        if (client.isBacklogged()) {
            return 0;
        }
        return turns.isAnyWaiting() ? StreamPace.FEW_REQUESTS : StreamPace.REQUESTS_A_TURN;
    }

    /** Hands on what may be read in this turn; returns false if that is not all, and keeps the rest for the next. */
    private boolean readTurn(ChannelHandlerContext ctx, ByteBuf bytes) {
        int allowed = pace.allowed(bytes);
        if (allowed == bytes.readableBytes()) {
            ctx.fireChannelRead(bytes);
            return true;
        }
        ByteBuf part = bytes.readRetainedSlice(allowed);
        unread.addFirst(bytes);
        ctx.fireChannelRead(part);
        return false;
    }

    private void readOn(ChannelHandlerContext ctx) {
        if (closed) {
            return;
        }
        pace.nextTurn(client.isBacklogged() ? StreamPace.FEW_REQUESTS : StreamPace.REQUESTS_A_TURN);
        boolean goesOn = true;
        while (goesOn && !unread.isEmpty()) {
            goesOn = readTurn(ctx, unread.remove());
        }
        ctx.fireChannelReadComplete();
        if (closed) {
            return;
        }
        if (goesOn) {
            channel.config().setAutoRead(true);
        } else {
            readLater(ctx);
        }
    }

    /**
     * Who is ahead is read slowly, and not left alone: it may cancel something, or open a window.
     */
    private void readLater(ChannelHandlerContext ctx) {
        if (client.isBacklogged()) {
            var unused = channel.eventLoop().schedule(() -> readOn(ctx), AHEAD_TURN_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            turns.add(() -> readOn(ctx));
        }
    }

    /** Whether the client's bytes wait here, and the socket is not read. */
    boolean isHoldingBack() {
        return !unread.isEmpty();
    }

    /** What waits is not handed on any more. Idempotent. */
    void close() {
        closed = true;
        unread.forEach(ByteBuf::release);
        unread.clear();
    }
}
