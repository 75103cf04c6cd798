package io.garboard.core.mvcc;

import static java.util.Objects.requireNonNull;

import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.row.RowDecryptor.UnreadableRowException;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The key index and compaction state loaded from a backend, but not in use yet. Any one thread may load it; the store
 * owns it once it is passed to {@link MvccStore#replace}.
 *
 * @param finishedCompactRevision the revision of the latest finished compaction; -1 if there is none
 * @param scheduledCompactRevision the revision of the latest requested compaction; -1 if there is none
 */
public record LoadedKeySpace(
        KeyIndex index,
        long finishedCompactRevision,
        long scheduledCompactRevision,
        IndexCheckpoint checkpoint,
        List<Long> checkpointBlocks) {

    /** Loads the index from its checkpoint, or else from all rows, and attaches keys to their existing leases. */
    public static LoadedKeySpace load(ReadView view, LeaseRegistry leases) throws StorageException {
        return requireNonNull(loadWithin(view, leases, _ -> true));
    }

    /** Like {@link #load}, but returns null once {@code fits} rejects the heap size of the index. */
    public static @Nullable LoadedKeySpace loadWithin(ReadView view, LeaseRegistry leases, LongPredicate fits)
            throws StorageException {
        long finished = revision(view.get(Tables.META, Compactor.FINISHED));
        long scheduled = revision(view.get(Tables.META, Compactor.SCHEDULED));
        long compacted = Math.max(finished, scheduled);
        IndexCheckpoint checkpoint = IndexCheckpoint.of(view);
        KeyIndex index = checkpoint.read(view, compacted);
        long last;
        if (index == null) {
            checkpoint = IndexCheckpoint.NONE;
            index = new KeyIndex();
            last = loadKeys(view, new byte[0], index, fits);
            if (last < 0) {
                return null;
            }
        } else {
            last = catchUp(view, index, checkpoint, compacted);
        }
        // The compacted revision can exceed the last row's, if compaction deleted the newest rows as tombstones.
        index.finishLoading(Math.max(Math.max(1, last), compacted), compacted);
        attachLeases(index.published(), leases);
        return new LoadedKeySpace(index, finished, scheduled, checkpoint, IndexCheckpoint.blocks(view));
    }

    /** Updates a checkpoint's index with later rows and compactions, and returns the last revision. */
    private static long catchUp(ReadView view, KeyIndex index, IndexCheckpoint checkpoint, long compacted)
            throws StorageException {
        byte[] next = Revision.key(checkpoint.revision() + 1, 0);
        long last = Math.max(checkpoint.revision(), loadKeys(view, next, index, _ -> true));
        if (compacted > checkpoint.compactRevision()) {
            index.publish(last).walk(KeyRange.ALL, false, entry -> {
                index.compact(entry, compacted);
                return true;
            });
        }
        return last;
    }

    /** Returns the revision of the latest compaction in {@code view}, finished or not; -1 if there is none. */
    public static long scheduledCompactRevision(ReadView view) throws StorageException {
        return revision(view.get(Tables.META, Compactor.SCHEDULED));
    }

    /** Returns the revision of the latest compaction that has deleted its rows in {@code view}; -1 if there is none. */
    public static long finishedCompactRevision(ReadView view) throws StorageException {
        return revision(view.get(Tables.META, Compactor.FINISHED));
    }

    /** Decides which rows a compaction would keep. */
    public interface KeptRows {

        /** Returns whether the row is its key's latest and is not a tombstone. */
        boolean isKept(byte[] key, byte[] rowKey);
    }

    /**
     * Computes {@link MvccStore#comparableHash} for an offline store whose rows end at {@code revision}, as if it were
     * compacted at {@code compactRevision}. That must not be below its actual compacted revision. Uses little memory.
     *
     * @param plainRows decrypts rows for hashing
     */
    public static KvHash hash(ReadView view, long compactRevision, long revision, RowDecryptor plainRows, KeptRows kept)
            throws StorageException, UnreadableRowException {
        return HashKv.of(view, compactRevision, revision, plainRows, kept);
    }

    private static long revision(byte @Nullable [] row) {
        return row == null ? -1 : Revision.mainOf(row);
    }

    /** Returns the revision of the last row, or -1 if the index does not fit. */
    private static long loadKeys(ReadView rows, byte[] from, KeyIndex index, LongPredicate fits)
            throws StorageException {
        KeyValueRow fields = new KeyValueRow();
        long last = 0;
        try (RowCursor cursor = rows.scan(Tables.KEY, from, null)) {
            while (cursor.next()) {
                if (!fits.test(index.unpublishedHeapBytes())) {
                    return -1;
                }
                byte[] rowKey = cursor.key();
                byte[] row = cursor.value();
                fields.read(row);
                last = Revision.mainOf(rowKey);
                if (Revision.isTombstone(rowKey)) {
                    index.loadTombstone(fields.key(), last, Revision.subOf(rowKey));
                } else {
                    index.load(fields.key(), last, Revision.subOf(rowKey), fields, row.length);
                }
            }
        }
        return last;
    }

    private static void attachLeases(IndexSnapshot index, LeaseRegistry leases) {
        index.walk(KeyRange.ALL, true, entry -> {
            if (entry.isLive() && entry.leaseId() != 0 && leases.exists(entry.leaseId())) {
                leases.attach(entry.leaseId(), entry.key());
            }
            return true;
        });
    }

    /** Returns whether the index came from a checkpoint, so that not every row was read. */
    boolean isFromCheckpoint() {
        return !checkpoint.equals(IndexCheckpoint.NONE);
    }

    /** Returns the newest revision; 1 if nothing was ever written. */
    public long revision() {
        return index.published().revision();
    }

    public long keys() {
        return index.live();
    }

    /** The revision below which history is gone; -1 if nothing was ever compacted. */
    public long compactedRevision() {
        return index.compactedRevision();
    }
}
