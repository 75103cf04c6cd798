package io.garboard.backend.lmdb;

import io.garboard.backend.lmdb.SystemMemory.Memory;
import jnr.ffi.Pointer;
import jnr.ffi.Runtime;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

/**
 * Asks the kernel for the pages that one reader is about to touch. The map has readahead off, since that reads dozens of unrelated
 * rows with each one. Without this class a cold list or scan would wait for the disk at every page. Residency is sampled first, so
 * that warm data costs almost nothing. Confined to the holder of its transaction.
 */
final class Prefetch {

    /** Rows between two samples. */
    static final int SAMPLE_ROWS = 64;

    private static final int MADV_WILLNEED = 3;
    private static final int PAGE_BYTES = 4 << 10;
    private static final int LARGE_VALUE_BYTES = 32 << 10;
    /** Reading a gap this small costs less than another request. */
    private static final int GAP_BYTES_MAX = 8 << 10;
    /** The kernel reads no more than the device's readahead size for one call, which is at least this by default. */
    private static final int CALL_BYTES = 128 << 10;

    private static final int WINDOW_BYTES = 2 << 20;
    private static final Runtime RUNTIME = Runtime.getSystemRuntime();

    private long runStart;
    private long runEnd;
    private int rows;
    private long lastSample;
    private long windowEnd;

    /** Before the value of a single lookup is copied: its pages are then read together, and not one by one. */
    static void lookedUp(NativeBytes value) {
        whole(value, PAGE_BYTES);
    }

    /** Before a value of a list or scan is copied. Sampling covers the small ones. */
    static void value(NativeBytes value) {
        whole(value, LARGE_VALUE_BYTES);
    }

    private static void whole(NativeBytes value, int bytesMin) {
        if (value.sizeBytes() >= bytesMin && !isResident(value.address() + value.sizeBytes() - 1)) {
            advise(value.address(), value.address() + value.sizeBytes());
        }
    }

    /** For each row of a walk in key order. Returns whether the row is one to be sampled. */
    boolean passed(NativeBytes row) {
        if (++rows % SAMPLE_ROWS != 0 || row.sizeBytes() == 0) {
            return false;
        }
        long address = row.address();
        long advance = address - lastSample;
        lastSample = address;
        // Rows that lie side by side in the file probably go on that way.
        boolean isSequential = advance > 0 && advance <= 2L * SAMPLE_ROWS * (row.sizeBytes() + 256);
        if (isSequential && Math.abs(windowEnd - WINDOW_BYTES * 3L / 4 - address) > WINDOW_BYTES / 4) {
            windowEnd = address + WINDOW_BYTES;
            if (!isResident(windowEnd - 1) || !isResident(address + WINDOW_BYTES / 4)) {
                advise(address, windowEnd);
            }
        }
        return true;
    }

    /** For each row of a scan. If its values are cold, a second cursor looks up where the next ones are. */
    void scanned(Dbi<NativeBytes> table, Txn<NativeBytes> txn, Cursor<NativeBytes> cursor) {
        NativeBytes row = cursor.val();
        if (!passed(row) || isResident(row.address() + row.sizeBytes() - 1)) {
            return;
        }
        try (Cursor<NativeBytes> ahead = table.openCursor(txn)) {
            long bytes = 0;
            boolean onRow = ahead.get(cursor.key(), GetOp.MDB_SET_KEY);
            for (int i = 0; onRow && i < 4 * SAMPLE_ROWS && bytes < WINDOW_BYTES; i++) {
                add(ahead.val().address(), ahead.val().sizeBytes());
                bytes += ahead.val().sizeBytes();
                onRow = ahead.next();
            }
        }
        flush();
    }

    /** Adds memory that is wanted; {@link #flush} follows the last. */
    void add(long address, int sizeBytes) {
        if (sizeBytes == 0) {
            return;
        }
        if (address < runStart || address > runEnd + GAP_BYTES_MAX) {
            flush();
            runStart = address;
        }
        runEnd = Math.max(runEnd, address + sizeBytes);
    }

    void flush() {
        advise(runStart, runEnd);
        runStart = 0;
        runEnd = 0;
    }

    /** True also if that cannot be told. */
    static boolean isResident(long address) {
        Memory memory = SystemMemory.get();
        byte[] resident = new byte[1];
        return memory == null || memory.mincore(pageOf(memory, address), 1, resident) != 0 || (resident[0] & 1) != 0;
    }

    private static void advise(long start, long end) {
        Memory memory = start < end ? SystemMemory.get() : null;
        for (long at = start; memory != null && at < end; at += CALL_BYTES) {
            Pointer page = pageOf(memory, at);
            // It is a hint: whatever comes of it, nothing is lost.
            var unused =
                    memory.madvise(page, Math.min(end, page.address() + CALL_BYTES) - page.address(), MADV_WILLNEED);
            at = page.address();
        }
    }

    private static Pointer pageOf(Memory memory, long address) {
        return Pointer.wrap(RUNTIME, address - address % memory.getpagesize());
    }
}
