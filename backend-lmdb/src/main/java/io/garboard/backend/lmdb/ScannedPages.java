package io.garboard.backend.lmdb;

import io.garboard.backend.lmdb.SystemMemory.Memory;
import java.util.function.Supplier;
import jnr.ffi.Pointer;
import jnr.ffi.Runtime;
import org.jspecify.annotations.Nullable;

/**
 * Takes out of the process's memory what was touched on the way through a data file. Each page that is read through LMDB's map
 * counts as the process's own from then on, so after one compaction that was as much as the file has. The system keeps the
 * pages as long as it has room, and finds them there when they are needed again.
 *
 * <p>Any thread that sees to it that the environment stays open meanwhile: at the same addresses there may be other memory
 * afterwards, which this would clear.
 */
final class ScannedPages {

    private static final long BYTES_MAX = 16 << 20;
    /** Worth telling of. */
    private static final long TOLD_BYTES = 1 << 20;

    /** What the system maps at once of what it has, around each page that is touched. */
    private static final long AROUND_BYTES = 64 << 10;

    private static final int MADV_DONTNEED = 4;
    private static final Runtime RUNTIME = Runtime.getSystemRuntime();

    private final Supplier<@Nullable Memory> system;
    private long touchedBytes;
    private long start = Long.MAX_VALUE;
    private long end;

    ScannedPages() {
        this(SystemMemory::get);
    }

    ScannedPages(Supplier<@Nullable Memory> system) {
        this.system = system;
    }

    /**
     * What one reader has read. Between any two rows of a file there is nothing but its map, as long as no writer's memory is
     * among them: only what a read transaction gives may be added.
     */
    static final class Scan {

        private long bytes;
        private long last;
        private long start = Long.MAX_VALUE;
        private long end;

        void add(NativeBytes row) {
            if (row.sizeBytes() > 0) { // else it may be nowhere
                bytes += Math.max(row.sizeBytes(), Math.min(AROUND_BYTES, Math.abs(row.address() - last)));
                last = row.address();
                start = Math.min(start, row.address());
                end = Math.max(end, row.address() + row.sizeBytes());
            }
        }

        boolean isLong() {
            return bytes >= TOLD_BYTES;
        }
    }

    /** Takes what was read since the last time. */
    synchronized void add(Scan scan) {
        start = Math.min(start, scan.start);
        end = Math.max(end, scan.end);
        long bytes = scan.bytes;
        scan.bytes = 0;
        touched(bytes);
    }

    /** So much was written or deleted: LMDB looks at the pages of both. */
    synchronized void touched(long bytes) {
        touchedBytes += bytes;
        if (touchedBytes >= BYTES_MAX) {
            touchedBytes = 0;
            release();
        }
    }

    private void release() {
        Memory memory = system.get();
        if (memory != null && start < end) {
            // The kernel's page size, not LMDB's, which is at most 32 KiB and comes from the machine that made the
            // file.
            int pageBytes = memory.getpagesize();
            long firstPage = start / pageBytes * pageBytes;
            // It is a hint: whatever comes of it, nothing is lost.
            var unused = memory.madvise(Pointer.wrap(RUNTIME, firstPage), end - firstPage, MADV_DONTNEED);
        }
    }
}
