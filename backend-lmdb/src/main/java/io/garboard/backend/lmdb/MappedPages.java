package io.garboard.backend.lmdb;

import io.garboard.backend.lmdb.SystemMemory.Memory;

/** Brings pages of LMDB's map into memory. Outside Linux it does nothing. Any thread that holds a transaction. */
final class MappedPages {
    static final int PAGE_BYTES = 4 << 10;

    /** The kernel reads no more than the device's readahead size for one call, which is at least this by default. */
    static final int REQUEST_BYTES = 128 << 10;

    private static final int MADV_WILLNEED = 3;

    /** A smaller value lies in its leaf, which LMDB has read to find it. */
    private static final int OVERFLOW_BYTES_MIN = 2000;

    private MappedPages() {}

    static boolean hasOwnPages(NativeBytes value) {
        return value.sizeBytes() >= OVERFLOW_BYTES_MIN;
    }

    /** Call it before a value is copied. Its pages are read together, and not one by one. */
    static void load(NativeBytes value) {
        if (!hasOwnPages(value)) {
            return;
        }
        long end = value.address() + value.sizeBytes();
        if (value.address() / PAGE_BYTES != (end - 1) / PAGE_BYTES && !isResident(value)) {
            request(value.address(), end);
        }
        await(value.address(), end);
    }

    static boolean isResident(NativeBytes value) {
        return isResident(value.address() + value.sizeBytes() - 1);
    }

    /** False if that cannot be told, as under a system call filter: a needless request costs little. */
    static boolean isResident(long address) {
        Memory memory = SystemMemory.get();
        byte[] resident = new byte[1];
        return memory == null || (memory.mincore(pageOf(memory, address), 1, resident) == 0 && (resident[0] & 1) != 0);
    }

    /** Starts reading. It is a hint, so the range may extend past the file. */
    static void request(long start, long end) {
        Memory memory = SystemMemory.get();
        if (memory != null) {
            for (long at = pageOf(memory, start); at < end; at += REQUEST_BYTES) {
                var unused = memory.madvise(at, Math.min(end - at, REQUEST_BYTES), MADV_WILLNEED);
            }
        }
    }

    /**
     * Waits for pages of the file in native code. A page fault in Java code holds up the next garbage collection, and with it every
     * thread.
     */
    static void await(long start, long end) {
        Memory memory = SystemMemory.get();
        for (long at = start - start % PAGE_BYTES; memory != null && at < end; at += PAGE_BYTES) {
            var unused = memory.memchr(at, 0, 1);
        }
    }

    private static long pageOf(Memory memory, long address) {
        return address - address % memory.getpagesize();
    }
}
