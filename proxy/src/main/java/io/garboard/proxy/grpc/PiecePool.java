package io.garboard.proxy.grpc;

import io.garboard.proxy.ConnectionLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledDirectByteBuf;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Memory for long responses, in pieces that are reused as soon as they have been sent. Netty's allocator would give each long list
 * new memory, which Java zeroes. The garbage collector may free idle pieces. Thread-safe.
 */
final class PiecePool {

    static final int PIECE_BYTES = 512 * 1024;

    /** Enough for a page of 10,000 Pods. */
    private static final long BYTES_MAX = 48L << 20;

    /** The last one that came back is the first to go: the CPU's caches still have it. */
    private final Deque<WeakReference<ByteBuffer>> idle = new ArrayDeque<>();

    private long availableBytes;

    /** Half of the default {@code --max-buffer-bytes}, so that stalled readers who hold all of it make nobody wait. */
    PiecePool() {
        this(Math.min(BYTES_MAX, ConnectionLimits.directMemoryBytes() / 12));
    }

    PiecePool(long bytes) {
        this.availableBytes = bytes;
    }

    /** A piece with whatever was in it before; null if all are in use. Its memory comes back when it is released. */
    @Nullable
    ByteBuf take(ByteBufAllocator allocator) {
        ByteBuffer memory = memory();
        return memory == null ? null : new Piece(allocator, memory);
    }

    private synchronized @Nullable ByteBuffer memory() {
        if (availableBytes < PIECE_BYTES) {
            return null;
        }
        ByteBuffer memory = null;
        while (memory == null && !idle.isEmpty()) {
            memory = idle.removeFirst().get();
        }
        if (memory == null) {
            memory = ByteBuffer.allocateDirect(PIECE_BYTES);
        }
        availableBytes -= PIECE_BYTES;
        return memory;
    }

    private synchronized void giveBack(ByteBuffer memory) {
        availableBytes += PIECE_BYTES;
        idle.addFirst(new WeakReference<>(memory));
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
