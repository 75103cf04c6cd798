package io.garboard.proxy.json;

import io.garboard.proxy.call.HttpCall;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ByteProcessor;
import org.jspecify.annotations.Nullable;

/**
 * Splits a request body into consecutive JSON values, which white space may separate. It only finds the end of each
 * value; {@link JsonDecoder} checks the syntax. Confined to an event loop.
 */
final class JsonValues implements HttpCall.BodyReader {

    private final ByteBufAllocator allocator;

    /** The unconsumed bytes, starting at the next value or the white space before it. */
    private @Nullable ByteBuf bytes;

    /** The number of unconsumed bytes that have been scanned. */
    private int seen;

    private final Brackets brackets = new Brackets();

    JsonValues(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    @Override
    public void add(ByteBuf chunk) {
        try {
            if (bytes == null) {
                bytes = allocator.buffer(chunk.readableBytes());
            }
            bytes.writeBytes(chunk);
        } finally {
            chunk.release();
        }
    }

    /**
     * Returns the next object or array, valid until {@link #skip} or {@link #close}, or null if it is incomplete. Any
     * other input is returned up to its first byte that is not white space, so that the decoder rejects it.
     */
    @Nullable
    ByteBuf next() {
        ByteBuf all = bytes;
        if (all == null) {
            return null;
        }
        int start = all.readerIndex();
        int last = all.forEachByte(start + seen, all.readableBytes() - seen, brackets);
        seen = last < 0 ? all.readableBytes() : last + 1 - start;
        if (last >= 0) {
            return all.slice(start, seen);
        }
        if (brackets.areBalanced()) {
            // Only white space is buffered, so discard it.
            close();
        }
        return null;
    }

    /** Advances past the value that {@link #next} returned. */
    void skip() {
        ByteBuf all = bytes;
        if (all != null) {
            all.skipBytes(seen).discardSomeReadBytes();
            seen = 0;
            if (!all.isReadable()) {
                close();
            }
        }
    }

    /** Returns the number of buffered bytes of an incomplete value. */
    int unfinishedBytes() {
        return bytes == null ? 0 : bytes.readableBytes();
    }

    @Override
    public int keptBytes() {
        return bytes == null ? 0 : bytes.capacity();
    }

    @Override
    public void close() {
        if (bytes != null) {
            bytes.release();
            bytes = null;
            seen = 0;
        }
    }

    /** Scans to the bracket that closes a value, or to the first byte outside all brackets that is not white space. */
    private static final class Brackets implements ByteProcessor {

        private int open;
        private boolean inString;
        private boolean escaped;

        boolean areBalanced() {
            return open == 0;
        }

        @Override
        public boolean process(byte value) {
            if (inString) {
                inString = escaped || value != '"';
                escaped = !escaped && value == '\\';
                return true;
            }
            switch (value) {
                case '{', '[' -> open++;
                case '}', ']' -> open--;
                case '"' -> inString = open > 0;
                case ' ', '\t', '\r', '\n' -> {
                    return true;
                }
                default -> {}
            }
            return open > 0;
        }
    }
}
