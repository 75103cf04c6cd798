package io.garboard.backend.lmdb;

import com.kenai.jffi.MemoryIO;
import io.garboard.spi.storage.ValueTarget;
import java.nio.ByteBuffer;
import java.util.Arrays;
import jnr.ffi.Memory;
import jnr.ffi.Pointer;
import jnr.ffi.Runtime;
import org.jspecify.annotations.Nullable;

/**
 * An off-heap key or value for LMDB. It holds either an argument, copied into a reusable buffer, or a result that
 * points into the memory map and is copied only on request.
 *
 * <p>A result is valid until its transaction ends. Confined to the thread that holds the transaction.
 */
final class NativeBytes {

    /** The largest buffer that {@link #trim} keeps, so that one 64 MiB value does not hold that memory forever. */
    private static final int KEPT_BYTES = 1 << 20;

    private static final int INITIAL_BYTES = 512;
    private static final Runtime RUNTIME = Runtime.getSystemRuntime();

    /**
     * The base-2 logarithm of the alignment of {@link #window}. That ByteBuffer covers 2 GiB of native memory and
     * starts at a multiple of 1 GiB, so any value of up to 1 GiB fits into one window. The JIT compiles a copy through
     * a ByteBuffer to a plain memory copy, whereas JNR's copy goes through JNI.
     */
    private static final int WINDOW_BITS = 30;

    static final int WINDOW_VALUE_BYTES_MAX = 1 << WINDOW_BITS;

    private @Nullable Pointer ownedBuffer;
    private int capacityBytes;
    private long address;
    private int sizeBytes;

    private @Nullable ByteBuffer window;
    private long windowStart;

    /** Copies {@code bytes} into this object's off-heap buffer. */
    void set(byte[] bytes) {
        reserve(bytes.length);
        window().put(offset(), bytes, 0, bytes.length);
    }

    /** Copies the first {@code length} bytes, followed by {@code last}, into this object's off-heap buffer. */
    void set(byte[] bytes, int length, byte last) {
        reserve(length + 1);
        ByteBuffer memory = window();
        memory.put(offset(), bytes, 0, length);
        memory.put(offset() + length, last);
    }

    /** Points this object at a range of LMDB's memory map, without copying. */
    void pointAt(long address, int sizeBytes) {
        this.address = address;
        this.sizeBytes = sizeBytes;
    }

    long address() {
        return address;
    }

    int sizeBytes() {
        return sizeBytes;
    }

    byte[] copy() {
        return copy(sizeBytes);
    }

    byte[] copy(int length) {
        byte[] bytes = new byte[length];
        if (length > 0) {
            ByteBuffer memory = window();
            memory.get(offset(), bytes, 0, length);
        }
        return bytes;
    }

    void copyTo(ValueTarget target) {
        if (sizeBytes == 0) {
            target.room(0);
        } else {
            target.take(window(), offset(), sizeBytes);
        }
    }

    private int offset() {
        return (int) (address - windowStart);
    }

    /** Returns a buffer over the memory around {@link #address}. Only this object's own bytes may be accessed. */
    private ByteBuffer window() {
        if (sizeBytes > WINDOW_VALUE_BYTES_MAX) {
            throw new IllegalArgumentException("a row of " + sizeBytes + " bytes");
        }
        long start = address >>> WINDOW_BITS << WINDOW_BITS;
        ByteBuffer current = window;
        if (current == null || start != windowStart) {
            current = MemoryIO.getInstance().newDirectByteBuffer(start, Integer.MAX_VALUE);
            window = current;
            windowStart = start;
        }
        return current;
    }

    /** Returns whether the content equals {@code bytes} followed by {@code last}. */
    boolean isEqual(byte[] bytes, byte last) {
        if (sizeBytes != bytes.length + 1) {
            return false;
        }
        ByteBuffer memory = window();
        int at = offset();
        for (int i = bytes.length - 1; i >= 0; i--) {
            if (memory.get(at + i) != bytes[i]) {
                return false;
            }
        }
        return memory.get(at + bytes.length) == last;
    }

    /** Compares in LMDB's key order: as unsigned bytes, with a prefix sorting first. */
    int compareTo(byte[] bytes) {
        return Arrays.compareUnsigned(copy(), bytes);
    }

    byte lastByte() {
        return Pointer.wrap(RUNTIME, address).getByte(sizeBytes - 1);
    }

    /** Releases the off-heap buffer if it has grown beyond {@link #KEPT_BYTES}. */
    void trim() {
        if (capacityBytes > KEPT_BYTES) {
            ownedBuffer = null;
            capacityBytes = 0;
        }
    }

    /** Points this object at the first {@code bytes} bytes of its own buffer, which grows if necessary. */
    private void reserve(int bytes) {
        Pointer memory = ownedBuffer;
        if (memory == null || bytes > capacityBytes) {
            capacityBytes = Math.max(INITIAL_BYTES, bytes <= KEPT_BYTES ? Integer.highestOneBit(bytes) * 2 : bytes);
            memory = Memory.allocateDirect(RUNTIME, capacityBytes);
            ownedBuffer = memory;
        }
        address = memory.address();
        sizeBytes = bytes;
    }
}
