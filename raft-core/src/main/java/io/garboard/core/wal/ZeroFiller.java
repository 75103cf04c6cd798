package io.garboard.core.wal;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Fills files with zeros, so that later writes change neither size nor extents, and an fsync is a single flush.
 *
 * <p>Writes one page at a time. The page cache holds data in units as large as the write that created them, and writes
 * back a whole unit if one byte changes. After 1 MiB writes, an fsync of a few kilobytes would write up to 1 MiB.
 */
final class ZeroFiller {

    static final int CHUNK_BYTES = 1 << 20;

    private static final int PAGE_BYTES = 4096;

    private static final ByteBuffer PAGE = ByteBuffer.allocateDirect(PAGE_BYTES).asReadOnlyBuffer();

    private ZeroFiller() {}

    static void write(DiskFile file, long from, long to) throws IOException {
        for (long at = from; at < to; at += CHUNK_BYTES) {
            writeChunk(file, at, to);
        }
    }

    /** Writes up to {@link #CHUNK_BYTES} zeros at offset {@code at}, but not beyond {@code to}. */
    static void writeChunk(DiskFile file, long at, long to) throws IOException {
        long end = Math.min(at + CHUNK_BYTES, to);
        ByteBuffer page = PAGE.duplicate();
        for (long next = at; next < end; ) {
            // Stop at the page boundary, so that the following writes are whole pages.
            int bytes = (int) Math.min(PAGE_BYTES - next % PAGE_BYTES, end - next);
            file.write(page.clear().limit(bytes), next);
            next += bytes;
        }
    }

    static boolean isAllZero(ByteBuffer buffer, int from, int to) {
        int at = from;
        for (; at + 8 <= to; at += 8) {
            if (buffer.getLong(at) != 0) {
                return false;
            }
        }
        for (; at < to; at++) {
            if (buffer.get(at) != 0) {
                return false;
            }
        }
        return true;
    }
}
