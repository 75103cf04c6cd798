package io.garboard.client;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/** A FIFO queue of byte arrays in direct memory. Its owner must empty or clear it. Not thread-safe. */
final class DirectQueue {

    private static final int BLOCK_BYTES = 256 << 10;

    /** Length-prefixed records, which may span two blocks. Unpooled, so that a block is freed once it has been read. */
    private final Deque<ByteBuf> blocks = new ArrayDeque<>(0);

    boolean isEmpty() {
        return blocks.isEmpty();
    }

    /** Appends an element. If direct memory is exhausted, throws and leaves the queue unchanged. */
    void add(byte[] element) {
        byte[] record = ByteBuffer.allocate(Integer.BYTES + element.length)
                .putInt(element.length)
                .put(element)
                .array();
        ByteBuf last = blocks.peekLast();
        int fitting = last == null ? 0 : Math.min(last.writableBytes(), record.length);
        int rest = record.length - fitting;
        if (rest > 0) {
            blocks.addLast(Unpooled.directBuffer(Math.max(BLOCK_BYTES, rest)).writeBytes(record, fitting, rest));
        }
        if (last != null) {
            last.writeBytes(record, 0, fitting);
        }
    }

    /** Removes and returns the oldest element. The queue must not be empty. */
    byte[] remove() {
        return read(ByteBuffer.wrap(read(Integer.BYTES)).getInt());
    }

    private byte[] read(int length) {
        byte[] bytes = new byte[length];
        int offset = 0;
        while (offset < length) {
            ByteBuf first = blocks.getFirst();
            int taken = Math.min(first.readableBytes(), length - offset);
            first.readBytes(bytes, offset, taken);
            offset += taken;
            if (!first.isReadable()) {
                blocks.removeFirst().release();
            }
        }
        return bytes;
    }

    void clear() {
        blocks.forEach(ByteBuf::release);
        blocks.clear();
    }
}
