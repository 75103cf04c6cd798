package io.garboard.core.mvcc;

import io.garboard.core.error.EtcdError;
import io.garboard.core.row.Revision;
import io.garboard.spi.storage.StorageException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads past events, for watchers that start in the past or have fallen behind. Thread-safe. */
public interface EventHistory {

    /**
     * A batch of past events.
     *
     * @param changes every change from the requested revision through {@code lastRevision}, ascending
     * @param lastRevision the last revision covered; at most the current revision
     * @param oversized whether the batch is empty because the requested revision deletes too many keys to fit in memory
     */
    record Batch(List<RevisionEvents> changes, long lastRevision, boolean oversized) {

        public Batch(List<RevisionEvents> changes, long lastRevision) {
            this(changes, lastRevision, false);
        }

        public static Batch oversized(long revision) {
            return new Batch(List.of(), revision - 1, true);
        }
    }

    /** The revision that readers see now. */
    long currentRevision();

    /** Returns the compacted revision, which is the oldest that can be read; -1 if nothing was ever compacted. */
    long compactedRevision();

    /**
     * Reads whole revisions from {@code fromRevision} on. Stops after {@code revisionsMax} revisions, after about
     * {@code bytesMax} bytes, or at the current revision.
     *
     * @return null if {@code fromRevision} is below the compacted revision ({@link EtcdError#COMPACTED})
     */
    @Nullable
    Batch read(long fromRevision, int revisionsMax, long bytesMax) throws StorageException;

    /** Reads one revision's events for the keys in a range. Returns null if the revision is compacted. */
    @Nullable
    Batch read(long revision, KeyRange range) throws StorageException;

    /**
     * Skips revisions that have no event in a range, as far as that is cheap. It reads no row.
     *
     * @return a revision from {@code fromRevision} to the one after the current, before which the range has no event
     */
    long skipQuiet(long fromRevision, KeyRange range);

    /** The stored row (encoded {@code mvccpb.KeyValue}) at {@code revision}; null if it has been compacted away. */
    byte @Nullable [] row(Revision revision) throws StorageException;
}
