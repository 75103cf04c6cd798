package io.garboard.proxy.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import org.jspecify.annotations.Nullable;

/** Routes the frames of one HTTP/2 connection to its gRPC calls. Confined to the connection's event loop. */
final class GrpcStreams extends Http2FrameListenerDecorator {

    interface Opener {

        /** Starts a call for a new request, or does nothing if it is not gRPC. An exception resets the stream. */
        void open(GrpcStreams streams, ChannelHandlerContext ctx, Http2Stream stream, Http2Headers request);
    }

    private final Http2ConnectionHandler http2;
    private final Http2Connection connection;
    private final Opener opener;
    private final Http2Connection.PropertyKey key;

    GrpcStreams(Http2ConnectionHandler http2, Http2FrameListener rest, Opener opener) {
        super(rest);
        this.http2 = http2;
        this.connection = http2.connection();
        this.opener = opener;
        this.key = connection.newKey();
        connection.addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                GrpcStream call = stream.getProperty(key);
                if (call != null) {
                    call.closed();
                }
            }
        });
    }

    /** Claims an HTTP/2 stream for gRPC, and returns the object that receives its frames from now on. */
    GrpcStream add(ChannelHandlerContext ctx, Http2Stream stream, Http2Headers request, boolean hasOneMessage) {
        GrpcStream added = new GrpcStream(http2, ctx, stream, request, hasOneMessage);
        stream.setProperty(key, added);
        return added;
    }

    private @Nullable GrpcStream find(int streamId) {
        Http2Stream stream = connection.stream(streamId);
        return stream == null ? null : stream.getProperty(key);
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int streamDependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endOfStream)
            throws Http2Exception {
        if (!takes(ctx, streamId, headers, endOfStream)) {
            super.onHeadersRead(ctx, streamId, headers, streamDependency, weight, exclusive, padding, endOfStream);
        }
    }

    private boolean takes(ChannelHandlerContext ctx, int streamId, Http2Headers headers, boolean endOfStream)
            throws Http2Exception {
        Http2Stream stream = connection.stream(streamId);
        if (stream == null) {
            return false;
        }
        GrpcStream call = stream.getProperty(key);
        if (call == null) {
            try {
                opener.open(this, ctx, stream, headers);
            } catch (RuntimeException e) {
                throw Http2Exception.streamError(streamId, Http2Error.INTERNAL_ERROR, e, "failed to start a gRPC call");
            }
            call = stream.getProperty(key);
        }
        if (call != null && endOfStream) {
            call.bodyEnded();
        }
        return call != null;
    }

    @Override
    public int onDataRead(ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        GrpcStream call = find(streamId);
        return call == null
                ? super.onDataRead(ctx, streamId, data, padding, endOfStream)
                : padding + call.data(data, endOfStream);
    }

    /** Ignores the reset of a gRPC stream: Netty closes the stream next, which notifies the call. */
    @Override
    public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long errorCode) throws Http2Exception {
        if (find(streamId) == null) {
            super.onRstStreamRead(ctx, streamId, errorCode);
        }
    }
}
