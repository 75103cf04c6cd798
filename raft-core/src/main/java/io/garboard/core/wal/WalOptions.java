package io.garboard.core.wal;

/**
 * The settings of a {@link WriteAheadLog}.
 *
 * @param segmentBytes the size of a preallocated segment
 * @param smallSegmentBytes the size of the first segment, and of any created when preallocation falls behind
 * @param cacheBytes how much entry data is kept in memory; older entries are read from disk
 * @param fsync whether to fsync. Under {@code --unsafe-no-fsync} it is false, and a machine crash may lose acknowledged
 *     writes, or the whole WAL
 */
public record WalOptions(long segmentBytes, long smallSegmentBytes, long cacheBytes, boolean fsync) {

    static final long SEGMENT_BYTES_MAX = 1L << 30;

    public static final WalOptions DEFAULT = new WalOptions(64L << 20, 4L << 20, 32L << 20, true);

    public WalOptions {
        if (smallSegmentBytes < 4096 || segmentBytes < smallSegmentBytes || segmentBytes > SEGMENT_BYTES_MAX) {
            throw new IllegalArgumentException("segmentBytes: " + segmentBytes + ", smallSegmentBytes: "
                    + smallSegmentBytes + " (expected: 4096 <= small <= segment <= 1 GiB)");
        }
    }

    /** Returns options for a WAL that is open only briefly, where preallocating a large segment would be wasted. */
    public WalOptions withSmallSegments() {
        return new WalOptions(smallSegmentBytes, smallSegmentBytes, cacheBytes, fsync);
    }

    public WalOptions withCacheBytes(long bytes) {
        return new WalOptions(segmentBytes, smallSegmentBytes, bytes, fsync);
    }

    public WalOptions withFsync(boolean on) {
        return new WalOptions(segmentBytes, smallSegmentBytes, cacheBytes, on);
    }
}
