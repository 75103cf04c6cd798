package io.garboard.backend.lmdb;

import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.GetOp;

/**
 * Looks up rows with one cursor, which stays on the last row found. If the next key is on the same page, LMDB does not
 * descend from the root again. If it is the very next row, as when objects were written in key order, one cursor step
 * finds it. That step is tried first, with exponential backoff after misses.
 *
 * <p>Confined to the thread that holds the transaction.
 */
final class RowFinder {

    /** The maximum backoff exponent. After n consecutive misses, the next 2^n lookups do not try the cursor step. */
    private static final int MISSED_STEPS_MAX = 6;

    private final Dbi<NativeBytes> table;
    private final Cursor<NativeBytes> cursor;
    private final NativeBytes key;
    private boolean onRow;
    private int missedSteps;
    private int lookupsUntilStep;

    RowFinder(Dbi<NativeBytes> table, Cursor<NativeBytes> cursor, NativeBytes key) {
        this.table = table;
        this.cursor = cursor;
        this.key = key;
    }

    boolean isFor(Dbi<NativeBytes> other) {
        return table.equals(other);
    }

    Cursor<NativeBytes> cursor() {
        return cursor;
    }

    /** Returns the value for the key {@code wanted}, or null if there is no such row. */
    @Nullable
    NativeBytes find(byte[] wanted) {
        if (onRow && step(wanted)) {
            return cursor.val();
        }
        RowKey.encode(wanted, key);
        onRow = cursor.get(key, GetOp.MDB_SET_KEY);
        return onRow ? cursor.val() : null;
    }

    private boolean step(byte[] wanted) {
        if (lookupsUntilStep > 0) {
            lookupsUntilStep--;
            return false;
        }
        if (cursor.next() && cursor.key().isEqual(wanted, RowKey.ROW)) {
            missedSteps = 0;
            return true;
        }
        missedSteps = Math.min(missedSteps + 1, MISSED_STEPS_MAX);
        lookupsUntilStep = 1 << missedSteps;
        return false;
    }
}
