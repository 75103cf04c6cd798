package io.garboard.proxy.grpc;

import com.linecorp.armeria.common.stream.ClosedStreamException;
import io.garboard.proxy.call.HttpStream;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/**
 * A call's stream, straight on the HTTP/2 handler. Headers go with the first message, or with the end: until then a
 * failure needs no more than one frame. Confined to the connection's event loop.
 */
final class GrpcStream implements HttpStream {

    private final Http2ConnectionHandler http2;
    private final ChannelHandlerContext ctx;
    private final Http2Stream stream;
    private final Http2Headers request;
    /** Whether the response has at most one: it leaves with the end. */
    private final boolean hasOneMessage;

    private @Nullable Listener listener;
    private @Nullable ByteBuf message;
    /** Of the body, and not asked for: memory of our own, since the transport's is far larger than a small frame. */
    private @Nullable ByteBuf unread;

    private boolean whole;
    private boolean pieceWanted;
    private boolean dropping;
    private boolean bodyEnded;
    private boolean begun;
    private boolean ended;
    /** Messages that were written and have not left. */
    private int leaving;

    GrpcStream(
            Http2ConnectionHandler http2,
            ChannelHandlerContext ctx,
            Http2Stream stream,
            Http2Headers request,
            boolean hasOneMessage) {
        this.http2 = http2;
        this.ctx = ctx;
        this.stream = stream;
        this.request = request;
        this.hasOneMessage = hasOneMessage;
    }

    // ---- what the client sends ----

    /** Returns how much of it the client may send again. */
    int data(ByteBuf data, boolean last) {
        int bytes = data.readableBytes();
        if (dropping || listener == null) {
            bodyEnded = last;
            return bytes;
        }
        if (!whole && !pieceWanted && bytes > 0) {
            if (unread == null) {
                unread = ctx.alloc().buffer(bytes);
            }
            unread.writeBytes(data);
            bodyEnded = last;
            return 0;
        }
        if (bytes > 0) {
            pieceWanted = false;
            bodyEnded = last;
            deliver(listener, data.retainedSlice());
        } else if (last) {
            bodyEnded();
        }
        return bytes;
    }

    private void deliver(Listener to, ByteBuf piece) {
        boolean last = bodyEnded;
        to.piece(piece, last);
        if (last) {
            to.bodyEnded();
        }
    }

    /** Without a further piece. */
    void bodyEnded() {
        bodyEnded = true;
        if (listener != null && unread == null) {
            listener.bodyEnded();
        }
    }

    /** It may have ended as it should. */
    void closed() {
        dropUnread();
        if (!ended && listener != null) {
            ended = true;
            listener.gone(ClosedStreamException.get());
        }
    }

    @Override
    public @Nullable String header(String name) {
        CharSequence value = request.get(name);
        return value == null ? null : value.toString();
    }

    @Override
    public void open(Listener listener) {
        this.listener = listener;
    }

    @Override
    public void read(boolean whole) {
        this.whole = whole;
    }

    @Override
    public void readOn() {
        ByteBuf next = unread;
        if (next == null || listener == null) {
            pieceWanted = true;
            return;
        }
        unread = null;
        giveBack(next.readableBytes());
        deliver(listener, next);
    }

    private void giveBack(int bytes) {
        try {
            if (http2.connection().local().flowController().consumeBytes(stream, bytes)) {
                http2.flush(ctx);
            }
        } catch (Http2Exception e) {
            throw new IllegalStateException("these bytes came on this stream", e);
        }
    }

    @Override
    public void window(int bytes) {
        if (!stream.state().remoteSideOpen()) {
            return;
        }
        Http2LocalFlowController flow = http2.connection().local().flowController();
        try {
            flow.incrementWindowSize(stream, bytes - flow.initialWindowSize(stream));
        } catch (Http2Exception e) {
            throw new IllegalStateException("a window of " + bytes + " bytes is valid", e);
        }
        http2.flush(ctx);
    }

    @Override
    public void stopReading() {
        dropping = true;
        dropUnread();
    }

    private void dropUnread() {
        ByteBuf dropped = unread;
        unread = null;
        if (dropped != null) {
            // What a stream that is closed has not taken, the connection has given back already.
            if (stream.state() != Http2Stream.State.CLOSED) {
                giveBack(dropped.readableBytes());
            }
            dropped.release();
        }
    }

    // ---- what it is sent ----

    @Override
    public boolean isReady() {
        return message == null && leaving == 0;
    }

    @Override
    public int sendWindow() {
        return http2.encoder().flowController().windowSize(stream);
    }

    @Override
    public void send(ByteBuf messages) {
        if (hasOneMessage) {
            message = messages;
        } else {
            sendPart(messages);
        }
    }

    @Override
    public void sendPart(ByteBuf messages) {
        if (!mayWrite()) {
            messages.release();
            return;
        }
        begin();
        leaving++;
        write(messages).addListener(written -> {
            leaving--;
            if (written.isSuccess() && listener != null) {
                listener.sent();
            }
        });
        http2.flush(ctx);
    }

    /** The HTTP/2 handler ends a stream by itself if its headers are too long. */
    private boolean mayWrite() {
        return stream.state().localSideOpen();
    }

    private void begin() {
        if (!begun) {
            begun = true;
            var unused = writeHeaders(GrpcResponse.HEADERS, false);
        }
    }

    private ChannelFuture writeHeaders(Http2Headers headers, boolean last) {
        return http2.encoder().writeHeaders(ctx, stream.id(), headers, 0, last, ctx.newPromise());
    }

    private ChannelFuture write(ByteBuf messages) {
        return http2.encoder().writeData(ctx, stream.id(), messages, 0, false, ctx.newPromise());
    }

    @Override
    public void end(Status status) {
        ended = true;
        ByteBuf whole = message;
        message = null;
        if (status.isOk() && mayWrite()) {
            begin();
            if (whole != null) {
                var unused = write(whole);
            }
        } else if (whole != null) {
            whole.release();
        }
        finish(begun ? GrpcResponse.trailers(status) : GrpcResponse.failure(GrpcResponse.OK, status));
    }

    /** Answers with nothing but headers, in place of {@link #end}. */
    void refuse(AsciiString httpStatus, Status status) {
        dropping = true;
        ended = true;
        finish(GrpcResponse.failure(httpStatus, status));
    }

    private void finish(Http2Headers last) {
        if (!mayWrite()) {
            return;
        }
        writeHeaders(last, true).addListener(written -> {
            if (stream.state().remoteSideOpen() && !bodyEnded) {
                // The client would go on for nobody.
                var unused = http2.resetStream(ctx, stream.id(), Http2Error.NO_ERROR.code(), ctx.newPromise());
                http2.flush(ctx);
            }
        });
        http2.flush(ctx);
    }

    @Override
    public void abort(Throwable cause) {
        ended = true;
        if (message != null) {
            message.release();
            message = null;
        }
    }

    /** etcd's client resumes a watch after this error. */
    @Override
    public void discardUnsent() {
        if (stream.state() != Http2Stream.State.CLOSED) {
            var unused = http2.resetStream(ctx, stream.id(), Http2Error.INTERNAL_ERROR.code(), ctx.newPromise());
            // The library would wait until the frame is written.
            http2.closeStream(stream, ctx.newSucceededFuture());
            http2.flush(ctx);
        }
    }
}
