package io.garboard.bench.wire;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** The byte stream of one connection, plaintext or TLS. Confined to the thread of its {@link GrpcClient}. */
interface Link extends Closeable {

    /** Returns the underlying non-blocking channel. */
    SocketChannel channel();

    /** Reads the available bytes into {@code into}. Returns their number, or -1 at the end of the stream. */
    int read(ByteBuffer into) throws IOException;

    /** Writes without blocking. The rest stays in {@code from}, or in this link; see {@link #hasUnsent}. */
    void write(ByteBuffer from) throws IOException;

    /** Returns whether this link has buffered bytes that the socket has not accepted yet. */
    boolean hasUnsent();
}
