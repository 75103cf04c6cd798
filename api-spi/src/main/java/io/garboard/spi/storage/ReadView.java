package io.garboard.spi.storage;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consistent snapshot of all tables. A view shows exactly the batches that were committed when it was opened, and
 * nothing of any later batch, however long it stays open.
 *
 * <p>A view is used by one thread at a time, and may move between threads with a happens-before edge. One thread may
 * hold several. Views are opened and closed thousands of times a second, so both must be cheap: pool expensive
 * resources. Except to copy the whole state, a caller keeps a view for milliseconds, and never across a network write.
 */
public interface ReadView extends AutoCloseable {

    /**
     * Returns the value of {@code key} in a new array, or null if there is no such row.
     *
     * @throws StorageException CORRUPT if the row cannot be read
     * @throws IllegalStateException if the view or the storage has been closed
     */
    byte @Nullable [] get(Table table, byte[] key) throws StorageException;

    /**
     * Copies the value of {@code key} to {@code target}. Called for every row of a large range, so a backend that can
     * copy a value without an intermediate array should override this.
     *
     * @return whether the row exists; if not, {@code target} is not called
     * @throws StorageException CORRUPT if the row cannot be read
     * @throws IllegalStateException if the view or the storage has been closed
     */
    default boolean get(Table table, byte[] key, ValueTarget target) throws StorageException {
        byte[] value = get(table, key);
        if (value == null) {
            return false;
        }
        target.take(ByteBuffer.wrap(value), 0, value.length);
        return true;
    }

    /**
     * Copies the values of {@code keys} to {@code target}. Called with up to tens of thousands of unsorted keys for a
     * large range. A backend may look them up in any order, but must copy them in the given order.
     *
     * @param keys may hold a key more than once
     * @return the number of values copied. Copying stops at the first key without a row: {@code target} is not called
     *     for that key or any later one
     * @throws StorageException CORRUPT if a row cannot be read
     * @throws IllegalStateException if the view or the storage has been closed
     */
    default int get(Table table, List<byte[]> keys, ValueTarget target) throws StorageException {
        int copied = 0;
        while (copied < keys.size() && get(table, keys.get(copied), target)) {
            copied++;
        }
        return copied;
    }

    /**
     * Opens a cursor from {@code fromInclusive} (empty: from the first row) to {@code toExclusive} (null: through the
     * last row). The range is empty if {@code toExclusive} is not greater than {@code fromInclusive}.
     *
     * @throws IllegalStateException if the view or the storage has been closed
     */
    RowCursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) throws StorageException;

    /** Closes the view and all its cursors. Idempotent. */
    @Override
    void close();
}
