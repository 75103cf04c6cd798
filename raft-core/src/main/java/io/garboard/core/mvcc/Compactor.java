package io.garboard.core.mvcc;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.garboard.core.mvcc.CompactionScan.Chunk;
import io.garboard.core.mvcc.CompactionScan.ObsoleteRow;
import io.garboard.core.row.Revision;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.StorageException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the rows that a compaction makes obsolete, in bounded steps that also drop them from the index. Confined to
 * the apply loop, between batches; rows are read ahead in the background.
 *
 * <p>Each key keeps its newest row at or before the compacted revision, unless that row is a tombstone before that
 * revision. Rows are deleted in revision order. A full scan is used if the store is small enough to compute etcd's
 * compaction hash, and for a resumed compaction, since the index may have dropped rows that are still stored.
 *
 * <p>The meta table records the requested revision ({@code scheduledCompactRev}) and the completed one
 * ({@code finishedCompactRev}). If they differ after a restart, the scan starts again.
 *
 * <p>Source: etcd's {@code server/storage/mvcc/kvstore_compaction.go}.
 */
final class Compactor {

    static final byte[] SCHEDULED = "scheduledCompactRev".getBytes(US_ASCII);
    static final byte[] FINISHED = "finishedCompactRev".getBytes(US_ASCII);

    /** The limit on queued compactions. Further ones are merged into the last, which then records no hash. */
    private static final int TASKS_MAX = 8;

    /** A queued compaction. Its hash is recorded ({@code hashed}) only if no other compaction was in progress. */
    private record Task(long previous, long revision, boolean hashed, boolean resumed) {}

    private final BufferedStorage storage;
    private final KeyIndex index;
    private final HashKv hashes;
    private final MvccCounters counters;
    private final Deque<Task> tasks = new ArrayDeque<>();
    private @Nullable CompactionScan scan;
    private volatile long finishedRevision = -1;

    /** Stores larger than this are compacted without computing a hash. */
    volatile long hashedBytesMax = Long.MAX_VALUE;

    Compactor(BufferedStorage storage, KeyIndex index, HashKv hashes, MvccCounters counters) {
        this.storage = storage;
        this.index = index;
        this.hashes = hashes;
        this.counters = counters;
    }

    /** Returns the revision of the latest compaction that has deleted all its rows, or -1. Thread-safe. */
    long finishedRevision() {
        return finishedRevision;
    }

    boolean isIdle() {
        return tasks.isEmpty();
    }

    /** Schedules a compaction. {@code previous} is the previously compacted revision, or -1. */
    void schedule(long previous, long revision) {
        storage.put(Tables.META, SCHEDULED, Revision.key(revision, 0));
        if (tasks.size() >= TASKS_MAX) {
            Task last = tasks.removeLast();
            tasks.addLast(new Task(last.previous, revision, false, last.resumed));
        } else {
            tasks.addLast(new Task(previous, revision, tasks.isEmpty(), false));
        }
    }

    /** Discards the queued compactions, and resumes the loaded state's interrupted compaction, if any. */
    void restart(LoadedKeySpace loaded) {
        tasks.clear();
        scan = null;
        finishedRevision = loaded.finishedCompactRevision();
        if (loaded.scheduledCompactRevision() > finishedRevision) {
            tasks.addLast(new Task(finishedRevision, loaded.scheduledCompactRevision(), false, true));
        }
    }

    /**
     * Deletes up to {@code rowsMax} obsolete rows. The first step of a full scan reads its rows directly, so that a
     * small compaction finishes in one step. Other rows are found in the background.
     *
     * @return whether another step has work to do immediately
     */
    boolean step(int rowsMax) throws StorageException {
        Task task = tasks.peekFirst();
        if (task == null) {
            return false;
        }
        CompactionScan current = scan;
        boolean first = current == null;
        if (current == null) {
            current = new CompactionScan(
                    storage,
                    index.published(),
                    task.previous,
                    task.revision,
                    hashes.plainRows(),
                    rowsMax,
                    task.resumed || storage.usedBytes() <= hashedBytesMax);
            scan = current;
        }
        Chunk chunk = first ? current.first() : current.poll();
        if (chunk == null) {
            return false;
        }
        delete(chunk, task.revision);
        if (chunk.isLast()) {
            finish(task, current);
            return !tasks.isEmpty();
        }
        return first || current.isReady();
    }

    private void delete(Chunk chunk, long revision) {
        for (ObsoleteRow row : chunk.obsolete()) {
            storage.delete(Tables.KEY, row.rowKey);
            if (row.entry != null) {
                index.compact(row.entry, revision);
            }
        }
        counters.compacted(chunk.obsolete().size());
    }

    private void finish(Task task, CompactionScan ended) throws StorageException {
        storage.put(Tables.META, FINISHED, Revision.key(task.revision, 0));
        KvHash hash = task.hashed ? ended.hash() : null;
        if (hash != null) {
            hashes.remember(hash);
        }
        finishedRevision = task.revision;
        tasks.removeFirst();
        scan = null;
    }
}
