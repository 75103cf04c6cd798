package io.garboard.core.backup;

import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Which rows of a chain its last compaction has left. They are found in a pass of their own, so that a restore only appends: writing
 * the others and deleting them again costs a random read and write for each. The compacted revision's own rows stay, for the
 * restored member to finish. Confined to one thread.
 */
public final class SurvivingRows implements Closeable {

    private final long compactRevision;
    private final LatestRows latest;
    private final KeyValueRow fields = new KeyValueRow();
    private long lastRevision;

    /** {@code work} is a directory for a file of about 64 bytes for each live key. */
    public SurvivingRows(long compactRevision, Path work) throws IOException {
        this.compactRevision = compactRevision;
        this.latest = new LatestRows(work);
    }

    /** Takes the chain's next part. Those that begin at or after the compaction need not be given. */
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
