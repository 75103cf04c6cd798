package io.garboard.core.mvcc;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.garboard.core.row.Revision;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A copy of the key index in the meta table, written while the member runs and at shutdown, so that startup reads only
 * the rows after {@code revision}. Its blocks may include later changes too. A compaction beyond that revision
 * invalidates the checkpoint, because it deletes tombstones that the checkpoint has not seen.
 *
 * <p>Row {@link LocalRows#CHECKPOINT} holds this record's components and the block format, 8 bytes each, big-endian.
 * Rows with that prefix and an 8-byte block number hold the {@link IndexBlock}s.
 *
 * @param compactRevision the revision of the last finished compaction when the checkpoint was started
 * @param rows the number of key table rows that the checkpoint covers
 * @param endBlock the number after that of the last block
 */
record IndexCheckpoint(long revision, long compactRevision, long rows, long firstBlock, long endBlock) {

    static final IndexCheckpoint NONE = new IndexCheckpoint(0, -1, 0, 0, 0);

    private static final Logger LOG = LoggerFactory.getLogger(IndexCheckpoint.class);
    private static final byte[] HEADER = LocalRows.CHECKPOINT.getBytes(US_ASCII);
    private static final int HEADER_BYTES = 6 * Long.BYTES;

    static void deleteHeader(RowWriter writer) {
        writer.delete(Tables.META, HEADER);
    }

    static byte[] blockKey(long number) {
        return ByteBuffer.allocate(HEADER.length + Long.BYTES)
                .put(HEADER)
                .putLong(number)
                .array();
    }

    /** The numbers of all blocks, ascending, including those of a checkpoint that was never finished. */
    static List<Long> blocks(ReadView view) throws StorageException {
        List<Long> numbers = new ArrayList<>();
        try (RowCursor cursor = view.scan(Tables.META, blockKey(0), blockKey(Long.MAX_VALUE))) {
            while (cursor.next()) {
                numbers.add(ByteBuffer.wrap(cursor.key()).getLong(HEADER.length));
            }
        }
        return numbers;
    }

    void putTo(RowWriter writer) {
        ByteBuffer row = ByteBuffer.allocate(HEADER_BYTES);
        row.asLongBuffer().put(new long[] {revision, compactRevision, rows, firstBlock, endBlock, IndexBlock.FORMAT});
        writer.put(Tables.META, HEADER, row.array());
    }

    /** The stored checkpoint, or {@link #NONE}. */
    static IndexCheckpoint of(ReadView view) throws StorageException {
        try {
            byte[] header = view.get(Tables.META, HEADER);
            if (header != null
                    && header.length == HEADER_BYTES
                    && ByteBuffer.wrap(header).getLong(HEADER_BYTES - Long.BYTES) == IndexBlock.FORMAT) {
                ByteBuffer row = ByteBuffer.wrap(header);
                return new IndexCheckpoint(row.getLong(), row.getLong(), row.getLong(), row.getLong(), row.getLong());
            }
        } catch (StorageException e) {
            ignore(e);
        }
        return NONE;
    }

    /** Loads the index, or returns null if the checkpoint is absent, corrupt or older than {@code compacted}. */
    @Nullable
    KeyIndex read(ReadView view, long compacted) throws StorageException {
        if (equals(NONE) || compacted > revision) {
            return null;
        }
        try (RowCursor newest = view.scan(Tables.KEY, Revision.key(revision, 0), Revision.key(revision + 1, 0))) {
            // Check that the checkpoint's newest rows exist. Digests miss a loss from before they were computed.
            if (revision > Math.max(1, compacted) && !newest.next()) {
                throw new IOException("the rows of revision " + revision + " are missing");
            }
            KeyIndex index = new KeyIndex();
            for (long block = firstBlock; block < endBlock; block++) {
                IndexBlock.read(view, blockKey(block), index);
            }
            return index;
        } catch (IOException | StorageException e) {
            ignore(e);
            return null;
        }
    }

    private static void ignore(Exception e) throws StorageException {
        if (e instanceof StorageException failure && failure.kind() != StorageException.Kind.CORRUPT) {
            throw failure;
        }
        LOG.warn("ignoring a corrupt checkpoint of the key index: {}", e.getMessage());
    }
}
