package io.garboard.core.storage;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.ValueTarget;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads buffered and committed rows. Confined to one thread, and short-lived: never hold one across a network write.
 *
 * <p>A reader sees every row written before it was opened, and possibly later ones. Looking up known revisions is still
 * safe, because a row of the key table is only ever replaced by an equivalent one. The buffered batches are captured
 * before the backend view is opened, so every earlier batch is already in the view.
 *
 * <p>The backend view is opened lazily, so looking up a buffered row needs none.
 */
public final class RowReader implements AutoCloseable {

    private final BackendLock backendLock;
    private final PendingRows.Batch[] pending;
    private final boolean waits;
    private @Nullable ReadView view;

    /** @param pending the batches that the backend has not committed yet, oldest first */
    RowReader(BackendLock backendLock, PendingRows.Batch[] pending, boolean waits) {
        this.waits = waits;
        this.backendLock = backendLock;
        this.pending = pending;
    }

    /** Returns the value of {@code key}, which the caller must not modify, or null if there is no such row. */
    @SuppressWarnings("ReferenceEquality") // DELETED is a sentinel, unlike any empty value
    public byte @Nullable [] get(Table table, byte[] key) throws StorageException {
        byte[] value = pendingValue(table, key);
        if (value != null) {
            return value == PendingRows.DELETED ? null : value;
        }
        return view().get(table, key);
    }

    private byte @Nullable [] pendingValue(Table table, byte[] key) {
        for (int i = pending.length - 1; i >= 0; i--) {
            byte[] value = pending[i].get(table, key);
            if (value != null) {
                return value;
            }
        }
        return null;
    }

    @SuppressWarnings("ReferenceEquality") // DELETED is a sentinel, unlike any empty value
    private static boolean put(byte[] value, ValueTarget target) {
        if (value == PendingRows.DELETED) {
            return false;
        }
        target.room(value.length).put(value);
        return true;
    }

    /**
     * Copies the values of {@code keys} to {@code target}, in order, and stops at the first key that has no row.
     *
     * @return the number of values copied
     */
    public int get(Table table, List<byte[]> keys, ValueTarget target) throws StorageException {
        if (pending.length == 0) {
            return view().get(table, keys, target);
        }
        // Read consecutive keys that have no pending row from the backend in one call.
        int copied = 0;
        for (int i = 0; i < keys.size(); i++) {
            byte[] value = pendingValue(table, keys.get(i));
            if (value != null) {
                copied += view(copied, i, table, keys, target);
                if (copied < i || !put(value, target)) {
                    return copied;
                }
                copied++;
            }
        }
        return copied + view(copied, keys.size(), table, keys, target);
    }

    private int view(int from, int to, Table table, List<byte[]> keys, ValueTarget target) throws StorageException {
        return from == to ? 0 : view().get(table, keys.subList(from, to), target);
    }

    /**
     * Scans from {@code from}, inclusive, to {@code to}, exclusive. An empty {@code from} or a null {@code to} is
     * unbounded. Close the cursor before the reader.
     */
    public RowCursor scan(Table table, byte[] from, byte @Nullable [] to) throws StorageException {
        List<MergedCursor.Source> sources = new ArrayList<>();
        for (int i = pending.length - 1; i >= 0; i--) {
            pending[i].addSources(table, from, to, sources);
        }
        return new MergedCursor(sources, view().scan(table, from, to));
    }

    private ReadView view() throws StorageException {
        ReadView opened = view;
        if (opened == null) {
            opened = waits ? backendLock.awaitReadView() : backendLock.openReadView();
            view = opened;
        }
        return opened;
    }

    @Override
    public void close() {
        if (view != null) {
            try {
                view.close();
            } finally {
                view = null;
                backendLock.release();
            }
        }
    }
}
