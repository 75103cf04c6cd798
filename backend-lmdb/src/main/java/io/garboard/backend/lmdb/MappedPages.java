package io.garboard.backend.lmdb;

import io.garboard.backend.lmdb.SystemMemory.Memory;

/** Brings pages of LMDB's map into memory. Outside Linux it does nothing. Any thread that holds a transaction. */
final class MappedPages {
    static final int PAGE_BYTES = 4 << 10;

    /** The kernel reads no more than the device's readahead size for one call, which is at least this by default. */
    static final int REQUEST_BYTES = 128 << 10;

    private static final int MADV_WILLNEED = 3;
    private static final int MADV_POPULATE_READ = 22;

    /** A smaller value lies in its leaf, which LMDB has read to find it. */
    private static final int OVERFLOW_BYTES_MIN = 2000;

    private MappedPages() {}

    static boolean hasOwnPages(NativeBytes value) {
        return value.sizeBytes() >= OVERFLOW_BYTES_MIN && value.sizeBytes() <= NativeBytes.WINDOW_VALUE_BYTES_MAX;
    }

    /** Call it before a value is copied. Its pages are read together, and not one by one. */
    static void load(NativeBytes value) {
        if (hasOwnPages(value) && !isResident(value)) {
            long end = value.address() + value.sizeBytes();
            request(value.address(), end);
            await(value.address(), end);
        }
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
        if (memory == null) {
            return;
        }
        long first = pageOf(memory, start);
        // After an I/O error the copy reports it. Only a kernel before 5.14 rejects the empty range too.
        if (memory.madvise(first, end - first, MADV_POPULATE_READ) == 0
                || memory.madvise(first, 0, MADV_POPULATE_READ) == 0) {
            return;
        }
        for (long at = first; at < end; at += PAGE_BYTES) {
            var unused = memory.memchr(at, 0, 1);
        }
    }

    private static long pageOf(Memory memory, long address) {
        return address - address % memory.getpagesize();
    }
}
