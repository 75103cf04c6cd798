package io.garboard.proxy.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayList;
import java.util.List;

/**
 * The streams of an HTTP/2 connection: whether there may be as many, what waits in them, and how they end together.
 * Confined to an event loop, but for {@link #isNone}.
 */
final class OpenStreams extends Http2ConnectionAdapter {

    /** Fewer are not worth counting, and never too many. */
    private static final int FEW = 64;

    private static final int ENDED_A_TURN = 64;

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler http2;
    private final Http2Connection connection;
    private final int max;
    private final OpenConnections all;
    /** What {@link #all} knows of. */
    private int reported;

    private volatile boolean any;

    /** @param ctx of the HTTP/2 handler */
    OpenStreams(ChannelHandlerContext ctx, Http2ConnectionHandler http2, int max, OpenConnections all) {
        this.ctx = ctx;
        this.http2 = http2;
        this.connection = http2.connection();
        this.max = max;
        this.all = all;
    }

    @Override
    public void onStreamActive(Http2Stream stream) {
        if (!any) {
            any = true;
        }
        report();
    }

    @Override
    public void onStreamClosed(Http2Stream stream) {
        if (connection.numActiveStreams() == 0) {
            any = false;
        }
        report();
    }

    private void report() {
        int open = connection.numActiveStreams();
        int change = open - reported;
        if (change >= FEW || change <= -FEW || (open == 0 && change != 0)) {
            reported = open;
            all.addStreams(change);
        }
    }

    boolean isNone() {
        return !any;
    }

    boolean isTooMany() {
        int open = connection.numActiveStreams();
        return open > max || (open > FEW && all.isTooManyStreams(open));
    }

    /**
     * What has come for calls that do not want it yet, if it is much. The connection's own count has that of cancelled
     * calls as well.
     */
    long unreadBytes(long muchBytes) {
        Http2LocalFlowController flow = connection.local().flowController();
        if (flow.unconsumedBytes(connection.connectionStream()) < muchBytes) {
            return 0;
        }
        long[] sum = new long[1];
        try {
            connection.forEachActiveStream(stream -> {
                sum[0] += flow.unconsumedBytes(stream);
                return true;
            });
        } catch (Http2Exception e) {
            throw new IllegalStateException("counting does not fail", e);
        }
        return sum[0];
    }

    /**
     * Ends some of them, as if the client had cancelled them.
     *
     * @return whether that was the last of them
     */
    boolean endSome() throws Http2Exception {
        List<Http2Stream> streams = new ArrayList<>(ENDED_A_TURN);
        connection.forEachActiveStream(stream -> {
            streams.add(stream);
            return streams.size() < ENDED_A_TURN;
        });
        for (Http2Stream stream : streams) {
            end(stream);
        }
        return streams.isEmpty();
    }

    /** Frees what waits to be sent at once, whether or not the client reads. etcd's client resumes a watch after this error. */
    void reset(Http2Stream stream) {
        var unused = http2.resetStream(ctx, stream.id(), Http2Error.INTERNAL_ERROR.code(), ctx.newPromise());
        try {
            end(stream);
        } catch (Http2Exception e) {
            http2.onError(ctx, false, e);
        }
        ctx.flush();
    }

    private void end(Http2Stream stream) throws Http2Exception {
        if (stream.state() != Http2Stream.State.CLOSED) {
            http2.decoder().frameListener().onRstStreamRead(ctx, stream.id(), Http2Error.CANCEL.code());
            http2.closeStream(stream, ctx.newSucceededFuture());
        }
    }
}
