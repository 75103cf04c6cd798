package io.garboard.core.storage;

import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.Table.KeyOrder;
import io.garboard.spi.storage.WriteBatch;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The rows that the backend has not committed yet, with the applied and committed positions. Rows are held in batches,
 * oldest first. The last batch is <i>live</i> and accepts writes; the others are <i>frozen</i> and await commit.
 *
 * <p>The apply loop writes and freezes the live batch, the commit loop removes the oldest, and any thread may read. A
 * batch is removed only after its commit, so a reader that gets {@link #batches} before it opens a backend view misses
 * no row. Batches are removed in order, and none after a failure.
 */
final class PendingRows {

    /** The value that marks a deleted row. Compared by identity. */
    static final byte[] DELETED = new byte[0];

    private final BufferLimits limits;
    private final Object lock = new Object();
    /** The uncommitted batches, oldest first. Copy-on-write; replaced under {@link #lock}. */
    private volatile Batch[] batches;

    private Batch live;
    private volatile AppliedPosition applied;
    private volatile AppliedPosition committed;
    private @Nullable StorageException failure;

    /** @param committed the last entry that the backend has committed */
    PendingRows(BufferLimits limits, AppliedPosition committed, long backendBytes) {
        this.limits = limits;
        this.committed = committed;
        this.applied = committed;
        this.live = new Batch(committed);
        live.backendBytes = backendBytes;
        this.batches = new Batch[] {live};
    }

    // ---- apply loop ----

    Batch live() {
        return live;
    }

    void applied(AppliedPosition position) {
        applied = position;
        live.applied = position;
    }

    /** Returns whether there are writes that the backend has not committed. */
    boolean isDirty() {
        return live.rows > 0 || applied.index() > committed.index();
    }

    boolean isLiveFull() {
        return live.rows >= limits.rowsMax() || live.sizeBytes >= limits.sizeBytesMax();
    }

    /** Returns whether the current batch has fewer than two deletions per put. */
    boolean hasFewDeletions() {
        return live.deletions < 2 * (live.rows - live.deletions);
    }

    boolean hasLiveMetadata() {
        return live.hasMetadata;
    }

    /** Returns whether no batch is waiting for the backend to commit it. */
    boolean isOnlyLive() {
        return batches.length == 1;
    }

    /** Returns whether more rows may be buffered. Also true after a failure, so that {@link #freeze} reports it. */
    boolean hasRoom() {
        synchronized (lock) {
            return batches.length - 1 <= limits.frozenMax() || failure != null;
        }
    }

    /**
     * Closes the current batch to writes, starts a new one, and returns the closed batch for commit.
     *
     * @throws StorageException the failure that stopped the commits
     */
    Batch freeze() throws StorageException {
        Batch frozen = live;
        synchronized (lock) {
            if (failure != null) {
                throw failure;
            }
            live = new Batch(applied);
            Batch[] longer = Arrays.copyOf(batches, batches.length + 1);
            longer[batches.length] = live;
            batches = longer;
        }
        return frozen;
    }

    /** Drops all pending rows, and continues from the position of a replacement backend. */
    void restart(AppliedPosition position, long backendBytes) {
        synchronized (lock) {
            live = new Batch(position);
            live.backendBytes = backendBytes;
            batches = new Batch[] {live};
            applied = position;
            committed = position;
        }
    }

    // ---- commit loop ----

    /** Removes {@code frozen}, which must be the oldest batch, after the backend has committed it. */
    void removeCommitted(Batch frozen, long backendBytes) {
        synchronized (lock) {
            committed = frozen.applied;
            batches[1].backendBytes = backendBytes;
            batches = Arrays.copyOfRange(batches, 1, batches.length);
        }
    }

    /** Records a permanent backend failure, which {@link #freeze} throws from now on. */
    void fail(StorageException failed) {
        synchronized (lock) {
            failure = failed;
        }
    }

    // ---- any thread ----

    /** Returns the batches, oldest first, with the writable one last. Do not modify the array. */
    Batch[] batches() {
        return batches;
    }

    AppliedPosition applied() {
        return applied;
    }

    /** Returns the last entry whose rows the backend has committed. */
    AppliedPosition committed() {
        return committed;
    }

    /** Returns the size of all pending keys and values. */
    long sizeBytes() {
        long bytes = 0;
        for (Batch batch : batches) {
            bytes += batch.sizeBytes;
        }
        return bytes;
    }

    /** Returns the size of the backend's rows plus the pending rows, without counting any batch twice. */
    long usedBytes() {
        Batch[] all = batches;
        long bytes = all[0].backendBytes;
        for (Batch batch : all) {
            bytes += batch.sizeBytes;
        }
        return bytes;
    }

    @Nullable
    StorageException failure() {
        synchronized (lock) {
            return failure;
        }
    }

    /**
     * Rows that are committed to the backend in one transaction.
     *
     * <p>Written by the apply loop until it is frozen, and readable by any thread. Ascending keys of an
     * {@link KeyOrder#ASCENDING} table go to its {@link RowLog}. All other writes, including deletions, go to a sorted
     * map, which takes precedence if both hold a key.
     */
    static final class Batch {

        private final @Nullable RowLog[] logs = new RowLog[Tables.ALL.size()];
        private final List<ConcurrentSkipListMap<byte[], byte[]>> maps = new ArrayList<>(Tables.ALL.size());
        AppliedPosition applied;
        private int rows;
        private int deletions;
        private boolean hasMetadata;
        /** The size of the batch's keys and values. Written only by the apply loop, and read by any thread. */
        private volatile long sizeBytes;
        /** The size of the backend's rows; set when this becomes the oldest batch. */
        private volatile long backendBytes;

        Batch(AppliedPosition applied) {
            this.applied = applied;
            for (Table table : Tables.ALL) {
                logs[table.id()] = table.keyOrder() == KeyOrder.ASCENDING ? new RowLog() : null;
                maps.add(new ConcurrentSkipListMap<>(Arrays::compareUnsigned));
            }
        }

        void put(Table table, byte[] key, byte[] value) {
            RowLog log = logs[table.id()];
            // The map takes precedence over the RowLog, so a key that is in the map must be written there again.
            if (log != null && log.isNext(key) && !maps.get(table.id()).containsKey(key)) {
                log.append(key, value);
            } else {
                // Copy an empty value, so that it can never be the DELETED marker, which is compared by identity.
                maps.get(table.id()).put(key, value.length == 0 ? new byte[0] : value);
            }
            grow(table, key.length + (long) value.length);
        }

        void delete(Table table, byte[] key) {
            maps.get(table.id()).put(key, DELETED);
            deletions++;
            grow(table, key.length);
        }

        private void grow(Table table, long bytes) {
            hasMetadata |= table.id() != Tables.KEY.id() && table.id() != Tables.LEASE.id();
            rows++;
            long grown = sizeBytes + bytes;
            sizeBytes = grown;
        }

        /** Returns the row's value, {@link #DELETED}, or null if this batch has no write to the key. */
        byte @Nullable [] get(Table table, byte[] key) {
            ConcurrentNavigableMap<byte[], byte[]> map = maps.get(table.id());
            byte[] value = map.isEmpty() ? null : map.get(key);
            RowLog log = logs[table.id()];
            return value == null && log != null ? log.get(key) : value;
        }

        /** Adds this batch's rows in the key range to {@code sources}, with the newer source first. */
        void addSources(Table table, byte[] from, byte @Nullable [] to, List<MergedCursor.Source> sources) {
            if (to != null && Arrays.compareUnsigned(from, to) >= 0) {
                return;
            }
            ConcurrentNavigableMap<byte[], byte[]> map = maps.get(table.id());
            if (!map.isEmpty()) {
                sources.add(new MergedCursor.MapSource(
                        to == null ? map.tailMap(from, true) : map.subMap(from, true, to, false)));
            }
            RowLog log = logs[table.id()];
            if (log != null && log.size() > 0) {
                sources.add(new MergedCursor.LogSource(log, from, to));
            }
        }

        /** Returns all writes and the applied position as one batch. Of two writes to a key, the newer comes last. */
        @SuppressWarnings("ReferenceEquality") // DELETED is a sentinel, unlike any empty value
        WriteBatch toWriteBatch() {
            WriteBatch batch = new WriteBatch();
            for (Table table : Tables.ALL) {
                RowLog log = logs[table.id()];
                for (int i = 0, n = log == null ? 0 : log.size(); i < n; i++) {
                    batch.put(table, log.key(i), log.value(i));
                }
                for (Map.Entry<byte[], byte[]> row : maps.get(table.id()).entrySet()) {
                    if (row.getValue() == DELETED) {
                        batch.delete(table, row.getKey());
                    } else {
                        batch.put(table, row.getKey(), row.getValue());
                    }
                }
            }
            applied.putTo(batch);
            return batch;
        }
    }

    /**
     * An append-only array of rows with ascending keys.
     *
     * <p>One thread appends, and any thread may read. A reader sees every row that was appended before its read began,
     * and possibly later ones.
     */
    static final class RowLog {

        private static final int INITIAL_ROWS = 128;
        private static final VarHandle SIZE;
        private static final VarHandle CELLS;

        static {
            try {
                MethodHandles.Lookup lookup = MethodHandles.lookup();
                SIZE = lookup.findVarHandle(RowLog.class, "size", int.class);
                CELLS = lookup.findVarHandle(RowLog.class, "cells", byte[][].class);
            } catch (ReflectiveOperationException e) {
                throw new ExceptionInInitializerError(e);
            }
        }

        /** Alternating keys and values. */
        private byte[][] cells = new byte[2 * INITIAL_ROWS][];

        private int size;

        /** Returns whether {@code key} is greater than every key so far. Call only on the writing thread. */
        boolean isNext(byte[] key) {
            return size == 0 || Arrays.compareUnsigned(key, cells[2 * size - 2]) > 0;
        }

        /** Appends a row, whose key must satisfy {@link #isNext}. */
        void append(byte[] key, byte[] value) {
            if (2 * size == cells.length) {
                CELLS.setRelease(this, Arrays.copyOf(cells, 2 * cells.length));
            }
            cells[2 * size] = key;
            cells[2 * size + 1] = value;
            SIZE.setRelease(this, size + 1);
        }

        int size() {
            return (int) SIZE.getAcquire(this);
        }

        byte[] key(int index) {
            return cells()[2 * index];
        }

        byte[] value(int index) {
            return cells()[2 * index + 1];
        }

        byte @Nullable [] get(byte[] key) {
            int size = size();
            int index = lowerBound(key, size);
            return index < size && Arrays.equals(key(index), key) ? value(index) : null;
        }

        /** Returns the index of the first key that is at least {@code key}, among the first {@code size} rows. */
        int lowerBound(byte[] key, int size) {
            byte[][] cells = cells();
            int low = 0;
            int high = size;
            if (size > 0 && Arrays.compareUnsigned(cells[0], key) >= 0) {
                return 0;
            }
            while (low < high) {
                int middle = (low + high) >>> 1;
                if (Arrays.compareUnsigned(cells[2 * middle], key) < 0) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }

        /** Returns the array. Call after {@link #size()}, so that the array holds every row that the size counts. */
        private byte[][] cells() {
            return (byte[][]) CELLS.getAcquire(this);
        }
    }
}
