package io.garboard.lifecycle.startup;

import io.garboard.core.datadir.DataDir;
import io.garboard.core.snapshot.SnapshotSpace;
import java.io.IOException;

/** The free disk space that an import needs beside etcd's files. */
public final class ImportSpace {

    private static final long WAL_SEGMENT_BYTES = 64L << 20;

    private ImportSpace() {}

    /**
     * Returns the free bytes needed before the import. In a cluster, each member holds a snapshot file as well as a
     * backend, whose pages may be only half full.
     */
    public static long bytesNeededBefore(long dataBytes, int members) {
        return members == 1 ? dataBytes + WAL_SEGMENT_BYTES : 2 * dataBytes + bytesNeededAfter(dataBytes, members);
    }

    /** Returns the free bytes that the importing member still needs after it has built the new backend. */
    static long bytesNeededAfter(long dataBytes, int members) {
        return members == 1 ? WAL_SEGMENT_BYTES : SnapshotSpace.toSend(dataBytes) + 2 * WAL_SEGMENT_BYTES;
    }

    public static void require(DataDir dir, long neededBytes) throws IOException {
        long freeBytes = dir.disk().usableBytes(dir.root());
        if (freeBytes < neededBytes) {
            throw new IOException(
                    "not enough disk space in " + dir.root() + ": the import needs " + (neededBytes >> 20)
                            + " MiB more, and " + (freeBytes >> 20)
                            + " MiB are free. etcd's data is unchanged: enlarge the volume, or run etcd again and compact and defragment it");
        }
    }
}
