package io.garboard.proxy.grpc;

import io.garboard.proxy.call.GrpcErrors;
import io.garboard.proxy.call.HttpCall;
import io.grpc.Decompressor;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Takes the body of a request apart into messages: each is 1 byte that says whether it is compressed, 4 bytes of length
 * (big endian), and as many bytes. Confined to an event loop.
 *
 * <p>No more is kept than what has arrived of one message, and nothing of one above the limit.
 *
 * <p>Source: gRPC over HTTP/2, "Requests"; the order of the checks and their texts: {@code rpc_util.go} of grpc-go.
 */
final class MessageReader implements HttpCall.BodyReader {

    static final int HEADER_BYTES = 5;

    private static final int PLAIN = 0;
    private static final int COMPRESSED = 1;

    private final ByteBufAllocator allocator;
    private final int maxMessageBytes;
    private final @Nullable Decompressor decompressor;
    /** Begins with the header of the next message. */
    private @Nullable ByteBuf bytes;
    /** Whether that is memory of our own, and not the transport's. */
    private boolean owned;

    private @Nullable ByteBuf decompressed;
    private @Nullable Status problem;

    MessageReader(ByteBufAllocator allocator, int maxMessageBytes, @Nullable Decompressor decompressor) {
        this.allocator = allocator;
        this.maxMessageBytes = maxMessageBytes;
        this.decompressor = decompressor;
    }

    @Override
    public void add(ByteBuf piece) {
        if (problem != null) {
            piece.release();
            return;
        }
        if (bytes == null) {
            bytes = piece;
        } else {
            append(bytes, piece);
        }
        checkLength();
    }

    /** Room is made for what has come, and doubled as more comes: to announce a large message costs the server nothing. */
    private void append(ByteBuf head, ByteBuf tail) {
        try {
            var unused = own(head, tail.readableBytes()).writeBytes(tail);
        } finally {
            tail.release();
        }
    }

    /** The first piece is the transport's memory; a second one moves both to memory of our own. */
    private ByteBuf own(ByteBuf head, int moreBytes) {
        if (owned) {
            return head.discardReadBytes();
        }
        ByteBuf whole = allocator.buffer(head.readableBytes() + moreBytes);
        whole.writeBytes(head);
        bytes = whole;
        owned = true;
        head.release();
        return whole;
    }

    /** -1 while the header is not there. */
    private static long declaredBytes(ByteBuf head) {
        return head.readableBytes() < HEADER_BYTES ? -1 : head.getUnsignedInt(head.readerIndex() + 1);
    }

    private void checkLength() {
        long length = bytes == null ? -1 : declaredBytes(bytes);
        if (length > maxMessageBytes) {
            refuse(GrpcErrors.messageTooLarge(length, maxMessageBytes));
        }
    }

    private void refuse(Status status) {
        problem = status;
        release();
    }

    /**
     * {@inheritDoc} Of the transport's only what is needed is kept: a few bytes may be all that
     * is left of a large piece.
     */
    @Override
    public int keptBytes() {
        ByteBuf head = bytes;
        return head == null ? 0 : own(head, 0).capacity();
    }

    @Override
    public int awaitedBytes() {
        long length = bytes == null ? -1 : declaredBytes(bytes);
        return length < 0 || bytes == null || bytes.readableBytes() - HEADER_BYTES >= length
                ? 0
                : (int) Math.min(Integer.MAX_VALUE, HEADER_BYTES + length);
    }

    /** Why there will be no more messages; null if nothing is wrong so far. */
    @Nullable
    Status problem() {
        return problem;
    }

    /** Whether a message has begun: as in grpc-go, one whose header is not here as a whole has not. */
    boolean isInMessage() {
        return bytes != null && declaredBytes(bytes) >= 0;
    }

    /**
     * The next message, valid until {@link #skip} or {@link #close}.
     *
     * @return null if it is not here as a whole, or if there is a {@link #problem} with it
     */
    @Nullable
    ByteBuf message() {
        ByteBuf head = bytes;
        if (head == null || head.readableBytes() - HEADER_BYTES < Math.max(0, declaredBytes(head))) {
            return null;
        }
        ByteBuf content = head.slice(head.readerIndex() + HEADER_BYTES, (int) declaredBytes(head));
        int format = head.getUnsignedByte(head.readerIndex());
        if (format == PLAIN) {
            return content;
        }
        if (format != COMPRESSED || decompressor == null) {
            refuse(GrpcErrors.unexpectedFormat(format));
            return null;
        }
        return decompress(content, decompressor);
    }

    private @Nullable ByteBuf decompress(ByteBuf content, Decompressor how) {
        Inflated inflated = Inflated.of(content, how, allocator, maxMessageBytes);
        if (inflated.problem() != null) {
            refuse(inflated.problem());
        }
        decompressed = inflated.message();
        return decompressed;
    }

    /** Goes on to the message after {@link #message}. */
    void skip() {
        ByteBuf head = bytes;
        releaseDecompressed();
        if (head != null) {
            head.skipBytes(HEADER_BYTES + (int) declaredBytes(head));
            if (!head.isReadable()) {
                release();
            } else {
                checkLength();
            }
        }
    }

    @Override
    public void close() {
        releaseDecompressed();
        release();
    }

    private void releaseDecompressed() {
        if (decompressed != null) {
            decompressed.release();
            decompressed = null;
        }
    }

    private void release() {
        if (bytes != null) {
            bytes.release();
            bytes = null;
            owned = false;
        }
    }

    /**
     * What comes out of a compressed message: either it, which is the caller's to release, or why not.
     *
     * @param message null if there is a problem
     * @param problem null if there is none
     */
    private record Inflated(
            @Nullable ByteBuf message, @Nullable Status problem) {

        private static final int PIECE_BYTES = 8192;

        /** Stops at the first byte beyond {@code maxMessageBytes}. */
        static Inflated of(
                ByteBuf content, Decompressor decompressor, ByteBufAllocator allocator, int maxMessageBytes) {
            InputStream in;
            try {
                in = decompressor.decompress(new ByteBufInputStream(content));
            } catch (IOException e) {
                return refused(GrpcErrors.undecompressable("failed to decompress the message", text(e)));
            }
            ByteBuf message = allocator.buffer(PIECE_BYTES);
            Status problem = GrpcErrors.decompressedTooLarge(maxMessageBytes);
            try (in) {
                if (fits(in, message, maxMessageBytes)) {
                    return new Inflated(message.retain(), null);
                }
            } catch (IOException e) {
                problem = GrpcErrors.undecompressable("failed to read decompressed data", text(e));
            } catch (StackOverflowError e) {
                // Java's reader of gzip calls itself for each of the pieces that a file may be made of.
                problem = GrpcErrors.undecompressable("failed to read decompressed data", "too many pieces");
            } finally {
                message.release();
            }
            return refused(problem);
        }

        private static boolean fits(InputStream in, ByteBuf message, int maxMessageBytes) throws IOException {
            while (message.writeBytes(in, PIECE_BYTES) >= 0) {
                if (message.readableBytes() > maxMessageBytes) {
                    return false;
                }
            }
            return true;
        }

        private static Inflated refused(Status problem) {
            return new Inflated(null, problem);
        }

        private static String text(IOException cause) {
            return cause instanceof EOFException ? GrpcErrors.UNEXPECTED_END : String.valueOf(cause.getMessage());
        }
    }
}
