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
 * A bounded pool of direct buffers for large responses, each reused as soon as it is sent. Netty's allocator would give
 * each large list new memory, which the JVM must zero. Idle buffers may be garbage-collected. Thread-safe.
 */
final class PiecePool {

    static final int PIECE_BYTES = 512 * 1024;

    /** The pool's maximum size: enough for a list page of 10,000 Pods. */
    private static final long BYTES_MAX = 48L << 20;

    /** Used as a stack, since the most recently returned buffer is likely still in the CPU's caches. */
    private final Deque<WeakReference<ByteBuffer>> idle = new ArrayDeque<>();

    private long availableBytes;

    /**
     * Creates a pool of at most half the default {@code --max-buffer-bytes}, so that stalled clients that hold all of
     * it do not make others wait.
     */
    PiecePool() {
        this(Math.min(BYTES_MAX, ConnectionLimits.directMemoryBytes() / 12));
    }

    PiecePool(long bytes) {
        this.availableBytes = bytes;
    }

    /** Returns a buffer with arbitrary content, or null if all are in use. Releasing it returns it to the pool. */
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
