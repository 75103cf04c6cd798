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
 * What goes back to the client on HTTP/2: headers, framed messages and a status. Thread-safe.
 *
 * <p>Source: gRPC over HTTP/2, "Responses".
 */
final class GrpcResponse {

    private static final AsciiString CONTENT_TYPE = AsciiString.cached("content-type");
    private static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString STATUS = AsciiString.cached("grpc-status");
    private static final AsciiString MESSAGE = AsciiString.cached("grpc-message");

    /** HTTP's own status of all calls, however they end. */
    static final AsciiString OK = AsciiString.cached("200");

    /** What comes before the first message. */
    static final Http2Headers HEADERS = ReadOnlyHttp2Headers.serverHeaders(false, OK, CONTENT_TYPE, GRPC);

    private static final Http2Headers OK_TRAILERS =
            ReadOnlyHttp2Headers.trailers(false, STATUS, AsciiString.cached("0"));

    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private GrpcResponse() {}

    /**
     * Headers only, which is how gRPC says that there is nothing but a status.
     *
     * @param httpStatus a request that is no proper gRPC is told so in HTTP as well
     */
    static Http2Headers failure(AsciiString httpStatus, Status status) {
        return ReadOnlyHttp2Headers.serverHeaders(
                false, httpStatus, CONTENT_TYPE, GRPC, STATUS, code(status), MESSAGE, text(status));
    }

    /** What ends an answer that has begun. */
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

    /** gRPC's rule: printable ASCII except the percent sign stays. */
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

    /** Field 15 of a range's response, which has none, with a length of five bytes and then zeros. */
    static ByteBuf padding(int bytes, ByteBufAllocator allocator) {
        int length = bytes - 6;
        ByteBuf field = allocator.buffer(bytes).writeByte(15 << 3 | 2);
        for (int shift = 0; shift < 28; shift += 7) {
            field.writeByte((length >>> shift) | 0x80);
        }
        return field.writeByte(length >>> 28).writeZero(length);
    }

    /** A message in its frame, in one buffer of exactly its size. */
    static ByteBuf frame(MessageLite message, ByteBufAllocator allocator) {
        return frames(List.of(message), allocator);
    }

    /** Messages in their frames, one behind the other. */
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
