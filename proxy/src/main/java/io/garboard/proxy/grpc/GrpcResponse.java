package io.garboard.proxy.grpc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;

/**
 * Builds the headers, framed messages and trailers of gRPC responses. Thread-safe.
 *
 * <p>Source: gRPC over HTTP/2, "Responses".
 */
final class GrpcResponse {

    private static final AsciiString CONTENT_TYPE = AsciiString.cached("content-type");
    private static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString STATUS = AsciiString.cached("grpc-status");
    private static final AsciiString MESSAGE = AsciiString.cached("grpc-message");

    /** The HTTP status of every well-formed call, whatever its gRPC status. */
    static final AsciiString OK = AsciiString.cached("200");

    /** The response headers, sent before the first message. */
    static final Http2Headers HEADERS = ReadOnlyHttp2Headers.serverHeaders(false, OK, CONTENT_TYPE, GRPC);

    private static final Http2Headers OK_TRAILERS =
            ReadOnlyHttp2Headers.trailers(false, STATUS, AsciiString.cached("0"));

    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private GrpcResponse() {}

    /**
     * Returns a Trailers-Only response: a status without messages.
     *
     * @param httpStatus {@link #OK}, or an HTTP error if the request is not acceptable as gRPC
     */
    static Http2Headers failure(AsciiString httpStatus, Status status) {
        return ReadOnlyHttp2Headers.serverHeaders(
                false, httpStatus, CONTENT_TYPE, GRPC, STATUS, code(status), MESSAGE, text(status));
    }

    /** Returns the trailers that end a response whose headers have been sent. */
    static Http2Headers trailers(Status status) {
        return status.isOk()
                ? OK_TRAILERS
                : ReadOnlyHttp2Headers.trailers(false, STATUS, code(status), MESSAGE, text(status));
    }

    private static AsciiString code(Status status) {
        return AsciiString.of(Integer.toString(status.getCode().value()));
    }

    private static AsciiString text(Status status) {
        String description = status.getDescription();
        return description == null ? AsciiString.EMPTY_STRING : AsciiString.of(percentEncode(description));
    }

    /** Encodes a {@code grpc-message} value: printable ASCII other than '%' stays, and all else is escaped. */
    private static String percentEncode(String text) {
        StringBuilder encoded = new StringBuilder(text.length());
        for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
            if (b >= 0x20 && b < 0x7f && b != '%') {
                encoded.append((char) b);
            } else {
                HEX.toHexDigits(encoded.append('%'), b);
            }
        }
        return encoded.toString();
    }

    /** Returns padding of this total size: field 15, unused in RangeResponse, with a five-byte length and zeros. */
    static ByteBuf padding(int bytes, ByteBufAllocator allocator) {
        int length = bytes - 6;
        ByteBuf field = allocator.buffer(bytes).writeByte(15 << 3 | 2);
        for (int shift = 0; shift < 28; shift += 7) {
            field.writeByte((length >>> shift) | 0x80);
        }
        return field.writeByte(length >>> 28).writeZero(length);
    }

    /** Returns the framed message, in one buffer of exactly that size. */
    static ByteBuf frame(MessageLite message, ByteBufAllocator allocator) {
        return frames(List.of(message), allocator);
    }

    /** Returns the framed messages, concatenated in one buffer. */
    static ByteBuf frames(List<? extends MessageLite> messages, ByteBufAllocator allocator) {
        int sizeBytes = 0;
        for (MessageLite message : messages) {
            sizeBytes += MessageReader.HEADER_BYTES + message.getSerializedSize();
        }
        ByteBuf buffer = allocator.buffer(sizeBytes);
        try {
            CodedOutputStream out = CodedOutputStream.newInstance(buffer.nioBuffer(0, sizeBytes));
            for (MessageLite message : messages) {
                int size = message.getSerializedSize();
                out.write((byte) 0);
                out.writeFixed32NoTag(Integer.reverseBytes(size));
                message.writeTo(out);
            }
            out.flush();
            buffer.writerIndex(sizeBytes);
            return buffer.retain();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            buffer.release();
        }
    }
}
