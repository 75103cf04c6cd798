package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes {@link IndexCheckpoint}s, one block at a time between apply batches. Blocks are committed in order with the
 * rows, so the backend has every row that a block refers to. Confined to the apply loop.
 */
final class Checkpointer {

    private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

    /** The target block size, which takes less than a millisecond to write. */
    private static final int BLOCK_BYTES = 32 << 10;

    private static final int COMMIT_BYTES = 4 << 20;

    /**
     * A new checkpoint is due after one change for every this many rows in the last one, but not before {@code rowsMin}
     * changes. Reading one row at startup costs about as much as loading ten from a checkpoint.
     */
    private static final int ROWS_PER_CHANGE = 10;

    private static final ByteString NO_END = ByteString.copyFrom(new byte[1]);

    private final KeyIndex index;

    /** The numbers of the stored blocks, ascending. */
    private final Deque<Long> blocks;

    /** The checkpoint being written, or else the latest one. */
    private IndexCheckpoint current;

    private long changesAtStart;

    /** The first key of the next block; null while no checkpoint is being written. */
    private @Nullable ByteString nextKey;

    private boolean failed;

    Checkpointer(KeyIndex index, LoadedKeySpace loaded) {
        this.index = index;
        this.blocks = new ArrayDeque<>(loaded.checkpointBlocks());
        this.current = loaded.checkpoint();
    }

    /** Writes one block, if a checkpoint is due or under way; returns whether there is more to write. */
    boolean step(RowWriter storage, int rowsMin, long finishedCompactRevision) {
        if (nextKey == null && isDue(rowsMin, finishedCompactRevision)) {
            begin(finishedCompactRevision);
        }
        return nextKey != null && advance(storage, rowsMin);
    }

    /** Writes a whole checkpoint straight to a fully committed backend. A failure only slows the next startup. */
    void writeAll(StateMachineStorage backend, long finishedCompactRevision) {
        WriteBatch batch = new WriteBatch();
        RowWriter writer = new RowWriter() {
            @Override
            public void put(Table table, byte[] key, byte[] value) {
                batch.put(table, key, value);
            }

            @Override
            public void delete(Table table, byte[] key) {
                batch.delete(table, key);
            }
        };
        begin(finishedCompactRevision);
        try {
            while (nextKey != null) {
                if (!advance(writer, Integer.MAX_VALUE) || batch.sizeBytes() >= COMMIT_BYTES) {
                    backend.commit(batch);
                    batch.clear();
                }
            }
        } catch (StorageException | RuntimeException e) {
            // Do not rethrow: the caller must still close a broken backend.
            LOG.warn("failed to persist the key index, the next start will read more rows: {}", e.getMessage());
        }
    }

    /**
     * Deletes the checkpoint. Call before rewriting a row in place: the checkpoint stores row sizes, and startup would
     * not notice a size change that has no new revision.
     */
    void invalidate(RowWriter storage) {
        if (!blocks.isEmpty()) {
            IndexCheckpoint.deleteHeader(storage);
            blocks.forEach(block -> storage.delete(Tables.META, IndexCheckpoint.blockKey(block)));
            blocks.clear();
            nextKey = null;
        }
    }

    /** Forgets the checkpoint if it covers fewer than {@code rowsMin} rows, and returns whether it did. */
    boolean forgetIfBelow(int rowsMin) {
        if (current.rows() >= rowsMin) {
            return false;
        }
        current = IndexCheckpoint.NONE;
        blocks.clear();
        return true;
    }

    private void begin(long finishedCompactRevision) {
        long first = Math.max(current.endBlock(), blocks.isEmpty() ? 0 : blocks.getLast() + 1);
        current = new IndexCheckpoint(index.published().revision(), finishedCompactRevision, 0, first, first);
        changesAtStart = index.changes();
        nextKey = ByteString.EMPTY;
    }

    private boolean advance(RowWriter storage, int rowsMax) {
        writeBlock(storage, Objects.requireNonNull(nextKey), rowsMax);
        if (failed) {
            LOG.warn("cannot checkpoint the key index: a key has too many revisions; compact the history");
            while (!blocks.isEmpty() && blocks.getLast() >= current.firstBlock()) {
                storage.delete(Tables.META, IndexCheckpoint.blockKey(blocks.removeLast()));
            }
        } else if (nextKey == null) {
            current.putTo(storage);
            while (blocks.getFirst() < current.firstBlock()) {
                storage.delete(Tables.META, IndexCheckpoint.blockKey(blocks.removeFirst()));
            }
        }
        return nextKey != null;
    }

    private boolean isDue(int rowsMin, long finishedCompactRevision) {
        if (current.revision() == 0) {
            return Math.max(index.changes(), index.entries()) >= rowsMin;
        }
        // Checkpoint after each compaction. kube-apiserver compacts to the revision that it saw at its previous
        // compaction, so its next one will not invalidate the new checkpoint.
        if (finishedCompactRevision != current.compactRevision()) {
            return true;
        }
        // The change counter restarts with the process, so the revision difference covers earlier changes.
        long changes =
                Math.max(index.changes() - changesAtStart, index.published().revision() - current.revision());
        return !failed && changes >= Math.max(rowsMin, current.rows() / ROWS_PER_CHANGE);
    }

    private void writeBlock(RowWriter storage, ByteString from, int rowsMax) {
        IndexBlock block = new IndexBlock();
        nextKey = null;
        failed = false;
        index.published().walk(KeyRange.of(from, NO_END), false, entry -> {
            if (block.sizeBytes() >= BLOCK_BYTES || block.revisions() >= rowsMax) {
                nextKey = ByteString.copyFrom(entry.key());
                return false;
            }
            failed = !block.add(entry);
            return !failed;
        });
        long number = current.endBlock();
        storage.put(Tables.META, IndexCheckpoint.blockKey(number), block.toRow());
        blocks.addLast(number);
        current = new IndexCheckpoint(
                current.revision(),
                current.compactRevision(),
                current.rows() + block.revisions(),
                current.firstBlock(),
                number + 1);
    }
}
