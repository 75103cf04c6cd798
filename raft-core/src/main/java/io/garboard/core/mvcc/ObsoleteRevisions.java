package io.garboard.core.mvcc;

import io.garboard.core.mvcc.CompactionScan.ObsoleteRow;
import io.garboard.core.mvcc.KeyEntry.RevisionList;
import io.garboard.core.row.Revision;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the rows that a compaction removes, in revision order, using only the index. Each pass over the index collects
 * a bounded number of rows. Confined to one thread at a time.
 */
final class ObsoleteRevisions {
    /**
     * An obsolete row.
     *
     * @param entry the key's index entry, set only on its last obsolete row, so that the index keeps the key's obsolete
     *     revisions until all of them are found
     */
    private record Found(
            long main,
            long sub,
            boolean tombstone,
            @Nullable KeyEntry entry) implements Comparable<Found> {
        @Override
        public int compareTo(Found other) {
            return main == other.main ? Long.compare(sub, other.sub) : Long.compare(main, other.main);
        }
    }

    private final IndexSnapshot index;
    private final long revision;
    private final int walkRows;
    private final List<Found> found = new ArrayList<>();
    private int taken;

    /** The row after which the next pass over the index starts collecting; null if no further pass is needed. */
    private @Nullable Found bound = new Found(-1, 0, false, null);

    ObsoleteRevisions(IndexSnapshot index, long revision, int chunkRows) {
        this.index = index;
        this.revision = revision;
        this.walkRows = (int) Math.max(Math.min(16L * chunkRows, 1 << 14), index.live() / 8);
    }

    boolean isDone() {
        return bound == null && taken == found.size();
    }

    List<ObsoleteRow> next(int rowsMax) {
        Found after = bound;
        if (after != null && taken == found.size()) {
            found.clear();
            taken = 0;
            bound = null;
            index.walk(KeyRange.ALL, false, entry -> {
                visit(entry, after);
                return true;
            });
            keepFirst();
        }
        List<ObsoleteRow> rows = new ArrayList<>();
        while (rows.size() < rowsMax && taken < found.size()) {
            Found row = found.get(taken++);
            rows.add(new ObsoleteRow(
                    row.tombstone ? Revision.tombstoneKey(row.main, row.sub) : Revision.key(row.main, row.sub),
                    row.entry));
        }
        return rows;
    }

    private void visit(KeyEntry entry, Found after) {
        long[] list = entry.revisions();
        int obsolete = RevisionList.obsoleteAt(list, revision);
        for (int i = RevisionList.find(list, after.main - 1) + 1; i < obsolete; i++) {
            Found row = new Found(
                    RevisionList.main(list, i),
                    RevisionList.sub(list, i),
                    RevisionList.isTombstone(list, i),
                    i == obsolete - 1 ? entry : null);
            if (bound != null && row.compareTo(bound) > 0) {
                return;
            }
            if (row.compareTo(after) > 0) {
                found.add(row);
            }
            if (found.size() >= 2 * walkRows) {
                keepFirst();
            }
        }
    }

    private void keepFirst() {
        Collections.sort(found);
        if (found.size() > walkRows) {
            found.subList(walkRows, found.size()).clear();
            bound = found.get(walkRows - 1);
        }
    }
}
