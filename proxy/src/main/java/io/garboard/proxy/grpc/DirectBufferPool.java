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
final class DirectBufferPool {

    static final int BUFFER_BYTES = 512 * 1024;

    /** The pool's maximum size: enough for a list page of 10,000 Pods. */
    private static final long BYTES_MAX = 48L << 20;

    /** The free buffers, as a stack: the most recently returned one is likely still in the CPU's caches. */
    private final Deque<WeakReference<ByteBuffer>> idle = new ArrayDeque<>();

    private long availableBytes;

    /**
     * Creates a pool of at most half the default {@code --max-buffer-bytes}. Even if stalled clients hold the whole
     * pool, other clients then still have buffer space.
     */
    DirectBufferPool() {
        this(Math.min(BYTES_MAX, ConnectionLimits.directMemoryBytes() / 12));
    }

    DirectBufferPool(long bytes) {
        this.availableBytes = bytes;
    }

    /** Returns a buffer with arbitrary content, or null if all are in use. Releasing it returns it to the pool. */
    @Nullable
    ByteBuf take(ByteBufAllocator allocator) {
        ByteBuffer memory = memory();
        return memory == null ? null : new PooledBuffer(allocator, memory);
    }

    private synchronized @Nullable ByteBuffer memory() {
        if (availableBytes < BUFFER_BYTES) {
            return null;
        }
        ByteBuffer memory = null;
        while (memory == null && !idle.isEmpty()) {
            memory = idle.removeFirst().get();
        }
        if (memory == null) {
            memory = ByteBuffer.allocateDirect(BUFFER_BYTES);
        }
        availableBytes -= BUFFER_BYTES;
        return memory;
    }

    private synchronized void giveBack(ByteBuffer memory) {
        availableBytes += BUFFER_BYTES;
        idle.addFirst(new WeakReference<>(memory));
    }

    private final class PooledBuffer extends UnpooledDirectByteBuf {
        private final ByteBuffer memory;

        PooledBuffer(ByteBufAllocator allocator, ByteBuffer memory) {
            super(allocator, memory, BUFFER_BYTES);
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
