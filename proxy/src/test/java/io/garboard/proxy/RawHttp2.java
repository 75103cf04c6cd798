package io.garboard.proxy;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A client that speaks HTTP/2 frame by frame, so that a test can do what no well-behaved client does: never open a window,
 * reset at once, ping too often.
 */
final class RawHttp2 implements AutoCloseable {

    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int PING = 6;
    static final int GOAWAY = 7;
    static final int WINDOW_UPDATE = 8;

    static final int END_STREAM = 1;
    static final int ACK = 1;
    private static final int END_HEADERS = 4;
    private static final int MAX_FRAME_BYTES = 1 << 14;

    /** A frame as it came. */
    record Frame(int type, int flags, int stream, ByteBuffer payload) {
        boolean endsStream() {
            return (type == DATA || type == HEADERS) && (flags & END_STREAM) != 0;
        }

        /** Readable where the payload is, as at the end of GOAWAY. */
        String text() {
            return StandardCharsets.ISO_8859_1.decode(payload.duplicate()).toString();
        }
    }

    private final Socket socket;
    private final DataInputStream in;
    private final OutputStream out;
    private final DefaultHttp2HeadersDecoder headersDecoder = new DefaultHttp2HeadersDecoder();

    RawHttp2(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(90_000);
        socket.setTcpNoDelay(true);
        in = new DataInputStream(socket.getInputStream());
        out = new BufferedOutputStream(socket.getOutputStream(), 1 << 16);
        out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        frame(SETTINGS, 0, 0, new byte[0]);
        flush();
    }

    void flush() throws IOException {
        out.flush();
    }

    /** Writes a frame; {@link #flush} sends it. */
    void frame(int type, int flags, int stream, byte[] payload) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(9);
        header.put((byte) (payload.length >>> 16)).putShort((short) payload.length);
        header.put((byte) type).put((byte) flags).putInt(stream);
        out.write(header.array());
        out.write(payload);
    }

    /** Lets the server send as much as it wants on all streams together. */
    void openConnectionWindow() throws IOException {
        frame(WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(1 << 30).array());
    }

    /** The same for one stream. */
    void openWindow(int stream) throws IOException {
        frame(WINDOW_UPDATE, 0, stream, ByteBuffer.allocate(4).putInt(1 << 30).array());
    }

    /** The same for all streams to come, and for all together. */
    void openWindows() throws IOException {
        frame(
                SETTINGS,
                0,
                0,
                ByteBuffer.allocate(6).putShort((short) 4).putInt(1 << 30).array());
        openConnectionWindow();
    }

    /** Opens a stream with a gRPC request. */
    void call(int stream, String path, String... moreHeaders) throws IOException {
        open("POST", stream, path, 0, moreHeaders);
    }

    /** A gRPC request of which there is no more than headers. */
    void callWithoutBody(int stream, String path) throws IOException {
        open("POST", stream, path, END_STREAM);
    }

    /** A request of a browser or a probe. */
    void get(int stream, String path) throws IOException {
        open("GET", stream, path, END_STREAM);
    }

    private void open(String method, int stream, String path, int flags, String... moreHeaders) throws IOException {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        literal(block, ":method", method);
        literal(block, ":scheme", "http");
        literal(block, ":path", path);
        literal(block, ":authority", "localhost");
        if (method.equals("POST")) {
            literal(block, "content-type", path.startsWith("/v3/") ? "application/json" : "application/grpc");
        }
        literal(block, "te", "trailers");
        for (int i = 0; i < moreHeaders.length; i += 2) {
            literal(block, moreHeaders[i], moreHeaders[i + 1]);
        }
        frame(HEADERS, END_HEADERS | flags, stream, block.toByteArray());
    }

    /** HPACK: a literal that is not indexed, with its name written out. */
    private static void literal(ByteArrayOutputStream block, String name, String value) {
        block.write(0);
        string(block, name);
        string(block, value);
    }

    private static void string(ByteArrayOutputStream block, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        if (bytes.length >= 127) {
            throw new IllegalArgumentException("too long for this client: " + text);
        }
        block.write(bytes.length);
        block.writeBytes(bytes);
    }

    /** One gRPC message, whole. */
    void message(int stream, byte[] message, boolean last) throws IOException {
        ByteBuffer framed = ByteBuffer.allocate(5 + message.length);
        framed.put((byte) 0).putInt(message.length).put(message).flip();
        while (framed.hasRemaining()) {
            byte[] part = new byte[Math.min(MAX_FRAME_BYTES, framed.remaining())];
            framed.get(part);
            frame(DATA, last && !framed.hasRemaining() ? END_STREAM : 0, stream, part);
        }
    }

    void reset(int stream) throws IOException {
        frame(RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
    }

    void ping() throws IOException {
        frame(PING, 0, 0, new byte[8]);
    }

    void answerPing(Frame ping) throws IOException {
        frame(PING, ACK, 0, ping.payload().array());
        flush();
    }

    /** Waits for the next frame; null if the server has closed the connection. */
    @Nullable
    Frame read() throws IOException {
        int first = in.read();
        if (first < 0) {
            return null;
        }
        int length = (first << 16) | in.readUnsignedShort();
        int type = in.readUnsignedByte();
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        byte[] payload = new byte[length];
        in.readFully(payload);
        return new Frame(type, flags, stream, ByteBuffer.wrap(payload));
    }

    /** Waits for a frame of a type. */
    Frame readUntil(int type) throws IOException {
        for (Frame frame = read(); frame != null; frame = read()) {
            if (frame.type() == type) {
                return frame;
            }
        }
        throw new IOException("closed before a frame of type " + type);
    }

    /** Every block of headers must go through here, in order. */
    Http2Headers decode(Frame headers) throws Http2Exception {
        return headersDecoder.decodeHeaders(headers.stream(), Unpooled.wrappedBuffer(headers.payload()));
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
