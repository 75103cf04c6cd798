package io.garboard.conformance.limits;

import static io.garboard.conformance.harness.Http2Frames.ACK;
import static io.garboard.conformance.harness.Http2Frames.DATA;
import static io.garboard.conformance.harness.Http2Frames.END_HEADERS;
import static io.garboard.conformance.harness.Http2Frames.END_STREAM;
import static io.garboard.conformance.harness.Http2Frames.GOAWAY;
import static io.garboard.conformance.harness.Http2Frames.HEADERS;
import static io.garboard.conformance.harness.Http2Frames.MAX_FRAME_BYTES;
import static io.garboard.conformance.harness.Http2Frames.PING;
import static io.garboard.conformance.harness.Http2Frames.RST_STREAM;
import static io.garboard.conformance.harness.Http2Frames.SETTINGS;

import io.garboard.conformance.harness.Http2Frames;
import io.garboard.conformance.harness.Http2Frames.Frame;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** One request on an HTTP/2 connection of its own, sent as it is: no client of a gRPC library would. Not thread-safe. */
final class RawCall implements AutoCloseable {

    private static final int STREAM = 1;

    /**
     * What came back.
     *
     * @param message whether there was a message, or the beginning of one
     */
    record Response(String httpStatus, boolean message, String grpcStatus, String grpcMessage) {}

    private final Http2Frames connection;
    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
    private String httpStatus = "";
    private boolean message;
    private String grpcStatus = "";
    private String grpcMessage = "";
    private boolean ended;

    RawCall(int port) throws IOException {
        connection = new Http2Frames(port);
        connection.write(SETTINGS, 0, 0, new byte[0]);
    }

    /**
     * Sends a whole request.
     *
     * @param headers names and values in turn, {@code :method} and {@code :path} among them
     * @param body at most 65,535 bytes, which is what the server takes before it has said anything
     * @param ends whether the client says that this is all
     */
    void send(List<String> headers, byte[] body, boolean ends) throws IOException {
        connection.write(HEADERS, END_HEADERS, STREAM, Http2Frames.headerBlock(headers));
        for (int from = 0; from < body.length; from += MAX_FRAME_BYTES) {
            connection.write(DATA, 0, STREAM, body, from, Math.min(body.length, from + MAX_FRAME_BYTES));
        }
        if (ends) {
            connection.write(DATA, END_STREAM, STREAM, new byte[0]);
        }
        connection.flush();
    }

    /** Reads to the end of the answer. */
    Response end() throws IOException, Http2Exception {
        while (!ended) {
            take(connection.read());
        }
        return answer();
    }

    /** Reads until there is a message: there need be no end. */
    Response messageOrEnd() throws IOException, Http2Exception {
        while (!ended && !message) {
            take(connection.read());
        }
        return answer();
    }

    private Response answer() {
        return new Response(httpStatus, message, grpcStatus, grpcMessage);
    }

    private void take(Frame frame) throws IOException, Http2Exception {
        ByteBuffer payload = frame.payload();
        switch (frame.type()) {
            case HEADERS -> take(decoder.decodeHeaders(STREAM, Unpooled.wrappedBuffer(payload)));
            case DATA -> message |= payload.hasRemaining();
            case RST_STREAM -> end("reset " + payload.getInt());
            case GOAWAY -> end("goaway " + StandardCharsets.ISO_8859_1.decode(payload.position(8)));
            case SETTINGS, PING -> acknowledge(frame);
            default -> {
                // Windows and priorities: this client sends no more.
            }
        }
        ended |= frame.endsStream();
    }

    private void end(String how) {
        ended = true;
        grpcStatus = how;
    }

    private void take(Http2Headers headers) {
        httpStatus = text(headers, ":status").orElse(httpStatus);
        grpcStatus = text(headers, "grpc-status").orElse(grpcStatus);
        grpcMessage = text(headers, "grpc-message").orElse(grpcMessage);
    }

    private static Optional<String> text(Http2Headers headers, String name) {
        return Optional.ofNullable(headers.get(name)).map(CharSequence::toString);
    }

    private void acknowledge(Frame frame) throws IOException {
        if (!frame.is(ACK)) {
            byte[] echo = frame.type() == PING ? frame.bytes() : new byte[0];
            connection.write(frame.type(), ACK, 0, echo);
            connection.flush();
        }
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
