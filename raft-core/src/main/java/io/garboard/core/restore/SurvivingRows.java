package io.garboard.core.restore;

import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Finds the rows of a backup chain that survive its last compaction. This is a separate pass so that a restore only
 * appends: writing and then deleting a compacted row costs a random read and write. The rows at the compaction revision
 * itself are kept, for the restored member to compact. Confined to one thread.
 */
public final class SurvivingRows implements Closeable {

    private final long compactRevision;
    private final LatestRows latest;
    private final KeyValueRow fields = new KeyValueRow();
    private long lastRevision;

    /** Creates an empty set, backed by a temporary file in {@code work} of about 64 bytes per live key. */
    public SurvivingRows(long compactRevision, Path work) throws IOException {
        this.compactRevision = compactRevision;
        this.latest = new LatestRows(work);
    }

    /** Scans the chain's next file. Files that begin at or after the compaction revision may be skipped. */
    public void add(SavedState part) throws IOException {
        long before = lastRevision;
        part.database().read(Tables.KEY.name(), (rowKey, row) -> {
            long revision = Revision.mainOf(rowKey);
            if (revision > before && revision < compactRevision) {
                latest.put(keyOf(row), rowKey);
                lastRevision = revision;
            }
        });
    }

    boolean contains(byte[] rowKey, ByteBuffer row) throws IOException {
        return Revision.mainOf(rowKey) >= compactRevision || latest.isKept(keyOf(row), rowKey);
    }

    private byte[] keyOf(ByteBuffer row) throws IOException {
        try {
            return fields.read(SavedState.bytes(row.duplicate())).key();
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public void close() throws IOException {
        latest.close();
    }
}
