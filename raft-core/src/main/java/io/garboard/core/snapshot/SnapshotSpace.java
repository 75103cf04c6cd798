package io.garboard.core.snapshot;

/** Computes the free disk space that a snapshot transfer requires. */
public final class SnapshotSpace {

    /** The space to leave free for the next WAL segment. */
    private static final long RESERVE_BYTES = 64L << 20;

    private SnapshotSpace() {}

    public static long toSend(long sizeBytes) {
        return sizeBytes + RESERVE_BYTES;
    }

    /** Returns the free space needed for the snapshot file, the backend built from it, and a WAL segment. */
    public static long toReceive(long sizeBytes) {
        return sizeBytes + sizeBytes * 3 / 2 + RESERVE_BYTES;
    }
}
