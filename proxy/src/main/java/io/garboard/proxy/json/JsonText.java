package io.garboard.proxy.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * JSON output in a list of pooled buffers, so that a long text is never copied to grow or to be sent. Filled by one
 * thread, then handed to another. The last owner must call {@link #finish} or {@link #drop}.
 */
final class JsonText {

    /** Writes a part of the text. */
    @FunctionalInterface
    interface Part {

        void write(JsonGenerator json) throws IOException;
    }

    private static final JsonFactory JSON = new JsonFactory().setRootValueSeparator(null);
    private static final int PIECE_BYTES_MAX = 1 << 20;

    private final ByteBufAllocator allocator;
    private final List<ByteBuf> pieces = new ArrayList<>();
    private final JsonGenerator json;
    private long sizeBytes;

    JsonText(ByteBufAllocator allocator) {
        this.allocator = allocator;
        try {
            this.json = JSON.createGenerator(new Pieces());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Appends to the text. If that fails, the whole text is released. */
    void add(Part part) {
        try {
            part.write(json);
        } catch (IOException e) {
            drop();
            throw new UncheckedIOException(e);
        } catch (RuntimeException | OutOfMemoryError e) {
            drop();
            throw e;
        }
    }

    /** Returns the complete text. The caller takes ownership of the buffer. */
    ByteBuf finish() {
        add(JsonGenerator::close);
        if (pieces.size() == 1) {
            return pieces.remove(0);
        }
        CompositeByteBuf text = allocator.compositeBuffer(pieces.size());
        pieces.forEach(piece -> text.addComponent(true, piece));
        pieces.clear();
        return text;
    }

    void drop() {
        pieces.forEach(ByteBuf::release);
        pieces.clear();
    }

    /** Returns a writable buffer, adding one if the last is full. Buffer sizes grow with the text, up to 1 MiB. */
    private ByteBuf pieceWithRoom(int neededBytes) {
        if (!pieces.isEmpty() && pieces.get(pieces.size() - 1).isWritable()) {
            return pieces.get(pieces.size() - 1);
        }
        int capacity = (int) Math.min(PIECE_BYTES_MAX, Math.max(neededBytes, sizeBytes));
        ByteBuf piece = allocator.buffer(capacity, capacity);
        pieces.add(piece);
        return piece;
    }

    private final class Pieces extends OutputStream {

        @Override
        public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            for (int written = 0; written < length; ) {
                ByteBuf piece = pieceWithRoom(length - written);
                int next = Math.min(piece.writableBytes(), length - written);
                piece.writeBytes(bytes, offset + written, next);
                written += next;
                sizeBytes += next;
            }
        }
    }
}
