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
 * A text in JSON that is written into pieces of pooled memory, each of which is sent as it is: a long one is never
 * copied to make room. Filled by one thread and then handed to another; whoever has it calls {@link #finish} or {@link
 * #drop}.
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

    /** Adds to the text. If that fails, there is none any more. */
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

    /** The text. Nothing is left here. */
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

    /** Each piece has as much room as all before it together, or as is needed now, up to a limit. */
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
