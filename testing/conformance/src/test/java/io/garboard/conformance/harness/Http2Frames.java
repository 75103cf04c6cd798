package io.garboard.conformance.harness;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A client's HTTP/2 connection frame by frame (RFC 9113), for what no library would send. One thread may write while
 * another one reads; closing it ends both.
 */
public final class Http2Frames implements AutoCloseable {

    public static final int DATA = 0;
    public static final int HEADERS = 1;
    public static final int RST_STREAM = 3;
    public static final int SETTINGS = 4;
    public static final int PING = 6;
    public static final int GOAWAY = 7;
    public static final int WINDOW_UPDATE = 8;
    public static final int CONTINUATION = 9;

    public static final int END_STREAM = 1;
    public static final int ACK = 1;
    public static final int END_HEADERS = 4;

    /** What a server takes if it has not said anything else. */
    public static final int MAX_FRAME_BYTES = 16_384;

    public static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

    /** A net, so that what never ends is a failure. */
    private static final int SILENCE_MILLIS = 180_000;

    private static final int BUFFER_BYTES = 1 << 16;

    /** A frame as it came. */
    public record Frame(int type, int flags, int stream, ByteBuffer payload) {

        public boolean is(int flag) {
            return (flags & flag) != 0;
        }

        /** A copy of the payload. */
        public byte[] bytes() {
            byte[] bytes = new byte[payload.remaining()];
            payload.duplicate().get(bytes);
            return bytes;
        }

        public boolean endsStream() {
            return (type == DATA || type == HEADERS) && is(END_STREAM);
        }
    }

    private final Socket socket;
    private final DataInputStream in;
    private final OutputStream out;

    /** Connects, and sends the preface. */
    public Http2Frames(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(SILENCE_MILLIS);
        socket.setTcpNoDelay(true);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
        out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
        out.write(PREFACE.getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * HPACK: each header a literal that is not indexed, with its name written out.
     *
     * @param headers names and values in turn, {@code :method} and {@code :path} among them
     */
    public static byte[] headerBlock(List<String> headers) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        for (int i = 0; i < headers.size(); i += 2) {
            block.write(0);
            string(block, headers.get(i));
            string(block, headers.get(i + 1));
        }
        return block.toByteArray();
    }

    private static void string(ByteArrayOutputStream block, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        if (bytes.length >= 127) {
            throw new IllegalArgumentException("too long for this client: " + text);
        }
        block.write(bytes.length);
        block.writeBytes(bytes);
    }

    /** Writes a frame; {@link #flush} sends it. */
    public void write(int type, int flags, int stream, byte[] payload) throws IOException {
        write(type, flags, stream, payload, 0, payload.length);
    }

    /** Writes a frame with a part of an array. */
    public void write(int type, int flags, int stream, byte[] payload, int from, int to) throws IOException {
        int length = to - from;
        ByteBuffer header = ByteBuffer.allocate(9);
        header.put((byte) (length >>> 16)).putShort((short) length);
        header.put((byte) type).put((byte) flags).putInt(stream);
        out.write(header.array());
        out.write(payload, from, length);
    }

    public void flush() throws IOException {
        out.flush();
    }

    /** Waits for the next frame; an EOFException says that the server has closed the connection. */
    public Frame read() throws IOException {
        int length = (in.readUnsignedByte() << 16) | in.readUnsignedShort();
        int type = in.readUnsignedByte();
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        byte[] payload = new byte[length];
        in.readFully(payload);
        return new Frame(type, flags, stream, ByteBuffer.wrap(payload));
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
