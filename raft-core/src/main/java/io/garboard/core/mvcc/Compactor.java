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
 * Deletes the rows that compacted revisions leave behind, a bounded step at a time, and drops them from the index in the
 * same step. Confined to the apply loop, between batches; the reading ahead is done in the background.
 *
 * <p>Kept is each key's newest row at or before the compacted revision, unless it marks a deletion before that revision.
 * Rows go in the order of their revisions. All rows up to the compacted revision are read only for the hash that etcd takes on
 * the way, or after a restart, when the index may have dropped rows that are still stored.
 *
 * <p>The meta table says what has been asked for ({@code scheduledCompactRev}) and what is done
 * ({@code finishedCompactRev}); after a restart in between, the walk starts again.
 *
 * <p>Source: etcd's {@code server/storage/mvcc/kvstore_compaction.go}.
 */
final class Compactor {

    static final byte[] SCHEDULED = "scheduledCompactRev".getBytes(US_ASCII);
    static final byte[] FINISHED = "finishedCompactRev".getBytes(US_ASCII);

    /** Compactions waiting; beyond it, waiting ones are taken together, and the hashes in between are not taken. */
    private static final int TASKS_MAX = 8;

    /** A compaction; {@code hashed} says whether its hash is remembered: not if another was under way before it. */
    private record Task(long previous, long revision, boolean hashed, boolean resumed) {}

    private final BufferedStorage storage;
    private final KeyIndex index;
    private final HashKv hashes;
    private final MvccCounters counters;
    private final Deque<Task> tasks = new ArrayDeque<>();
    private @Nullable CompactionScan scan;
    private volatile long finishedRevision = -1;

    /** Larger stores are compacted without a hash. */
    volatile long hashedBytesMax = Long.MAX_VALUE;

    Compactor(BufferedStorage storage, KeyIndex index, HashKv hashes, MvccCounters counters) {
        this.storage = storage;
        this.index = index;
        this.hashes = hashes;
        this.counters = counters;
    }

    /** The newest revision whose compaction has deleted all its rows; -1 before the first. Any thread. */
    long finishedRevision() {
        return finishedRevision;
    }

    boolean isIdle() {
        return tasks.isEmpty();
    }

    /** Asks for a compaction; {@code previous} is the revision compacted before, -1 if none. */
    void schedule(long previous, long revision) {
        storage.put(Tables.META, SCHEDULED, Revision.key(revision, 0));
        if (tasks.size() >= TASKS_MAX) {
            Task last = tasks.removeLast();
            tasks.addLast(new Task(last.previous, revision, false, last.resumed));
        } else {
            tasks.addLast(new Task(previous, revision, tasks.isEmpty(), false));
        }
    }

    /** Forgets what it was at, and goes on with what the rows say, if a compaction was interrupted. */
    void restart(LoadedKeySpace loaded) {
        tasks.clear();
        scan = null;
        finishedRevision = loaded.finishedCompactRevision();
        if (loaded.scheduledCompactRevision() > finishedRevision) {
            tasks.addLast(new Task(finishedRevision, loaded.scheduledCompactRevision(), false, true));
        }
    }

    /**
     * Deletes up to {@code rowsMax} rows: of the first {@code rowsMax} rows at once, so that a small compaction is through
     * with one step; after that, those that have been found in the background.
     *
     * @return whether another step would find something to do right now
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
