package io.garboard.core.wal;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads a segment through a small buffer, since a whole segment may not fit in the heap. Confined to one thread. */
final class SegmentReader {

    private static final int WINDOW_BYTES = 256 << 10;

    private final DiskFile file;
    private final long size;
    private ByteBuffer window = ByteBuffer.allocate(0);
    private long windowStart;

    SegmentReader(DiskFile file) throws IOException {
        this.file = file;
        this.size = file.size();
    }

    Segment.Header header(Path path) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(Segment.Header.BYTES);
        file.read(header, 0);
        return Segment.Header.decode(path, header.flip());
    }

    boolean hasRoomForFrame(long at) {
        return at + Frame.HEADER_BYTES <= size;
    }

    /** Returns the complete, verified frame at this offset, or null. The frame is valid until the next call. */
    @Nullable
    Frame frame(long at, int salt) throws IOException {
        if (!hasRoomForFrame(at)) {
            return null;
        }
        int offset = load(at, Frame.HEADER_BYTES);
        int length = window.getInt(offset + Integer.BYTES);
        if (window.getInt(offset) != Frame.MAGIC || length < 0 || length > size - at - Frame.HEADER_BYTES) {
            return null;
        }
        offset = load(at, Frame.HEADER_BYTES + length);
        return Frame.find(window, offset, salt);
    }

    boolean isZeroFrom(long from) throws IOException {
        for (long at = from; at < size; at = windowStart + window.limit()) {
            int offset = load(at, 1);
            if (!ZeroFiller.isAllZero(window, offset, window.limit())) {
                return false;
            }
        }
        return true;
    }

    /** Loads this range of the file into the window, and returns the range's offset within the window. */
    private int load(long at, int bytes) throws IOException {
        if (at < windowStart || at + bytes > windowStart + window.limit()) {
            int wanted = (int) Math.min(size - at, Math.max(bytes, WINDOW_BYTES));
            if (window.capacity() < wanted) {
                window = ByteBuffer.allocate(wanted);
            }
            if (file.read(window.clear().limit(wanted), at) < wanted) {
                throw new EOFException("a WAL segment shrank while it was read");
            }
            window.flip();
            windowStart = at;
        }
        return (int) (at - windowStart);
    }
}
