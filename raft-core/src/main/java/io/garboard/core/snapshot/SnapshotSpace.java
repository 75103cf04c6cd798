package io.garboard.core.snapshot;

import io.garboard.core.datadir.DiskReserve;

/** Computes the free disk space that a snapshot transfer requires. */
public final class SnapshotSpace {

    private SnapshotSpace() {}

    public static long toSend(long sizeBytes) {
        return sizeBytes + DiskReserve.COPY.bytes();
    }

    /** Returns the free space needed for the snapshot file, the backend built from it, and a WAL segment. */
    public static long toReceive(long sizeBytes) {
        return sizeBytes + sizeBytes * 3 / 2 + DiskReserve.COPY.bytes();
    }
}
