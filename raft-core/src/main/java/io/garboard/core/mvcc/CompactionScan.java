package io.garboard.core.mvcc;

import io.garboard.core.mvcc.HashKv.RowHasher;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.row.RowDecryptor.UnreadableRowException;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.RowReader;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reading half of a compaction: walks the rows up to the compacted revision and says which are obsolete. If it need
 * not read them all, it takes them from {@link ObsoleteRevisions}.
 *
 * <p>The first chunk is read by the apply loop, with {@link #first}. After that the walk runs ahead of {@link #poll} in the
 * background, by a bounded number of chunks: when those are ready it pauses. It need not be the apply loop that reads,
 * since which rows go was settled when the revision was compacted: whatever is written meanwhile is beyond it, and what the
 * apply loop drops from the index are revisions that go anyway.
 *
 * <p>All methods belong to the apply loop; the walk belongs to whichever background task holds {@link #running}.
 */
final class CompactionScan {

    /** A row that goes, and whose it is: null if the index is not to drop anything yet, or has dropped the key. The array must not be changed. */
    static final class ObsoleteRow {
        final byte[] rowKey;
        final @Nullable KeyEntry entry;

        ObsoleteRow(byte[] rowKey, @Nullable KeyEntry entry) {
            this.rowKey = rowKey;
            this.entry = entry;
        }
    }

    /**
     * What a stretch of the walk found.
     *
     * @param isLast whether the walk has come to its end
     */
    record Chunk(List<ObsoleteRow> obsolete, boolean isLast) {}

    private static final Logger LOG = LoggerFactory.getLogger(CompactionScan.class);

    private static final int CHUNKS_READY_MAX = 8;

    /** Rows read through one engine view, so that none stays open for long. */
    private static final int ROWS_PER_CHUNK_MAX = 10_000;

    private final BufferedStorage storage;
    private final IndexSnapshot index;
    private final long previous;
    private final long revision;
    private final RowDecryptor plainRows;
    private final int obsoleteMax;

    private final ArrayBlockingQueue<Chunk> ready = new ArrayBlockingQueue<>(CHUNKS_READY_MAX);
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile boolean done;
    private volatile @Nullable StorageException failure;

    // ---- the walk's ----

    private final KeyValueRow fields = new KeyValueRow();
    private final KeyValueRow.Buffer row = new KeyValueRow.Buffer();
    private final @Nullable ObsoleteRevisions indexed;
    private @Nullable RowHasher hasher;
    /** Whether a row could not be hashed: then there is no hash at the end. */
    private boolean unreadable;

    private byte[] next = new byte[0];

    /**
     * Prepares a walk.
     *
     * @param index as it is when or after the revision was compacted
     * @param previous the revision compacted before; -1 if none
     * @param plainRows what is hashed in place of the stored rows
     * @param obsoleteMax the most rows of a chunk
     */
    CompactionScan(
            BufferedStorage storage,
            IndexSnapshot index,
            long previous,
            long revision,
            RowDecryptor plainRows,
            int obsoleteMax,
            boolean readsAll) {
        this.indexed = readsAll ? null : new ObsoleteRevisions(index, revision, obsoleteMax);
        this.storage = storage;
        this.index = index;
        this.previous = previous;
        this.revision = revision;
        this.plainRows = plainRows;
        this.obsoleteMax = obsoleteMax;
    }

    /** Reads the first rows, as many as may be obsolete. Before {@link #poll}. */
    Chunk first() throws StorageException {
        return indexed == null ? read(obsoleteMax) : new Chunk(List.of(), false);
    }

    /** Whether {@link #poll} would give a chunk. */
    boolean isReady() {
        return !ready.isEmpty();
    }

    /**
     * The next chunk, or null if it is not there yet. Sees to it that the walk goes on.
     *
     * @throws StorageException what ended the walk
     */
    @Nullable
    Chunk poll() throws StorageException {
        Chunk chunk = ready.poll();
        StorageException ended = failure;
        if (chunk == null && ended != null) {
            throw ended;
        }
        if (!done && running.compareAndSet(false, true)) {
            storage.executeInBackground(this::readAhead);
        }
        return chunk;
    }

    /** The hash that etcd takes on the way, once the walk is at its end; null if a row was not read, or cannot be hashed. */
    @Nullable
    KvHash hash() throws StorageException {
        return unreadable || indexed != null ? null : hasher().hash();
    }

    // ---- the walk ----

    private void readAhead() {
        try {
            while (!done && ready.remainingCapacity() > 0) {
                Chunk chunk = indexed == null ? read(ROWS_PER_CHUNK_MAX) : readObsolete(indexed);
                done = chunk.isLast();
                ready.add(chunk);
            }
        } catch (StorageException e) {
            fail(e);
        } catch (RuntimeException e) {
            fail(new StorageException(
                    StorageException.Kind.CORRUPT, "unexpected read error during compaction: " + e, e));
        } finally {
            running.set(false);
        }
    }

    private void fail(StorageException e) {
        failure = e;
        done = true;
    }

    /** The commit that deletes a row reads it. It must find it cached, since writes queue behind it. */
    private Chunk readObsolete(ObsoleteRevisions revisions) throws StorageException {
        List<ObsoleteRow> obsolete = revisions.next(Math.min(obsoleteMax, ROWS_PER_CHUNK_MAX));
        try (RowReader rows = storage.readWaiting()) {
            var unused = rows.get(
                    Tables.KEY, obsolete.stream().map(each -> each.rowKey).toList(), row);
        }
        return new Chunk(obsolete, revisions.isDone());
    }

    /** Walks on, until {@code rowsMax} rows are read or {@link #obsoleteMax} of them must go. */
    private Chunk read(int rowsMax) throws StorageException {
        List<ObsoleteRow> obsolete = new ArrayList<>();
        try (RowReader rows = storage.readWaiting();
                RowCursor cursor = rows.scan(Tables.KEY, next, Revision.key(revision + 1, 0))) {
            for (int i = 0; i < rowsMax && obsolete.size() < obsoleteMax; i++) {
                if (!cursor.next()) {
                    return new Chunk(obsolete, true);
                }
                byte[] rowKey = cursor.key();
                cursor.value(row);
                visit(rowKey, obsolete);
                next = rowKey;
            }
        }
        next = Arrays.copyOf(next, next.length + 1);
        return new Chunk(obsolete, false);
    }

    /** Looks at the row in the buffer. */
    private void visit(byte[] rowKey, List<ObsoleteRow> obsolete) throws StorageException {
        KeyEntry entry = index.find(fields.read(row).key());
        boolean kept = HashKv.isLatest(entry, rowKey, revision)
                && (!Revision.isTombstone(rowKey) || Revision.mainOf(rowKey) == revision);
        hash(rowKey, kept);
        if (!kept) {
            obsolete.add(new ObsoleteRow(rowKey, entry));
        }
    }

    private void hash(byte[] rowKey, boolean kept) throws StorageException {
        if (unreadable) {
            return;
        }
        try {
            hasher().add(rowKey, row, kept);
        } catch (UnreadableRowException e) {
            LOG.warn("compaction continues without a hash: revision={} reason={}", revision, e.getMessage());
            unreadable = true;
        }
    }

    private RowHasher hasher() throws StorageException {
        RowHasher current = hasher;
        if (current == null) {
            current = new RowHasher(previous, revision, keepsNothing(), plainRows);
            hasher = current;
        }
        return current;
    }

    /** Whether no key has a row that is kept: none is alive, and none was deleted at the very revision. */
    private boolean keepsNothing() throws StorageException {
        if (index.count(KeyRange.ALL, revision) > 0) {
            return false;
        }
        try (RowReader rows = storage.readWaiting();
                RowCursor cursor = rows.scan(Tables.KEY, Revision.key(revision, 0), Revision.key(revision + 1, 0))) {
            return !cursor.next();
        }
    }
}
