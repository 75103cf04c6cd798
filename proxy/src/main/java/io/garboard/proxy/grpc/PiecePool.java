package io.garboard.proxy.grpc;

import io.garboard.proxy.ConnectionLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledDirectByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Memory for long responses, in pieces that are reused as soon as they have been sent. Netty's allocator would give each long list
 * new memory, which Java zeroes. Thread-safe.
 */
final class PiecePool {

    static final int PIECE_BYTES = 512 * 1024;

    /** Enough for a page of 10,000 Pods. */
    private static final long BYTES_MAX = 48L << 20;

    /** The last one that came back is the first to go: the CPU's caches still have it. */
    private final Deque<ByteBuffer> idle = new ArrayDeque<>();

    private long unallocatedBytes;

    /** Half of the default {@code --max-buffer-bytes}, so that stalled readers who hold all of it make nobody wait. */
    PiecePool() {
        this(Math.min(BYTES_MAX, ConnectionLimits.directMemoryBytes() / 12));
    }

    PiecePool(long bytes) {
        this.unallocatedBytes = bytes;
    }

    /** A piece with whatever was in it before; null if all are in use. Its memory comes back when it is released. */
    @Nullable
    ByteBuf take(ByteBufAllocator allocator) {
        ByteBuffer memory = memory();
        return memory == null ? null : new Piece(allocator, memory);
    }

    private synchronized @Nullable ByteBuffer memory() {
        ByteBuffer memory = idle.pollFirst();
        if (memory == null && unallocatedBytes >= PIECE_BYTES) {
            memory = ByteBuffer.allocateDirect(PIECE_BYTES);
            unallocatedBytes -= PIECE_BYTES;
        }
        return memory;
    }

    private synchronized void giveBack(ByteBuffer memory) {
        idle.addFirst(memory);
    }

    private final class Piece extends UnpooledDirectByteBuf {
        private final ByteBuffer memory;

        Piece(ByteBufAllocator allocator, ByteBuffer memory) {
            super(allocator, memory, PIECE_BYTES);
            this.memory = memory;
            clear();
        }

        @Override
        protected void deallocate() {
            super.deallocate();
            giveBack(memory);
        }
    }
}
