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
 * The rows that the engine does not have yet: batches, oldest first, of which the last one is live and the others are
 * frozen; and how far both sides are.
 *
 * <p>The live batch is written by the apply loop, which also freezes it; the commit loop removes the oldest; any thread may
 * read. Invariants: a batch is removed only when the engine has it, so a reader that takes {@link #batches} first and a
 * view of the engine then misses no row; batches are removed in the order they were frozen, and none after a failure.
 */
final class PendingRows {

    /** In place of a value: the row is gone. Compared by identity. */
    static final byte[] DELETED = new byte[0];

    private final BufferLimits limits;
    private final Object lock = new Object();
    /** Replaced as a whole, under {@link #lock}. */
    private volatile Batch[] batches;

    private Batch live;
    private volatile AppliedPosition applied;
    private volatile AppliedPosition committed;
    private @Nullable StorageException failure;

    /** @param committed where the engine is */
    PendingRows(BufferLimits limits, AppliedPosition committed, long engineBytes) {
        this.limits = limits;
        this.committed = committed;
        this.applied = committed;
        this.live = new Batch(committed);
        live.engineBytes = engineBytes;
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

    /** Whether anything has been written that the engine does not have yet. */
    boolean isDirty() {
        return live.rows > 0 || applied.index() > committed.index();
    }

    boolean isLiveFull() {
        return live.rows >= limits.rowsMax() || live.sizeBytes >= limits.sizeBytesMax();
    }

    /** Whether the live batch has fewer than two deletions for each of its other rows. */
    boolean hasFewDeletions() {
        return live.deletions < 2 * (live.rows - live.deletions);
    }

    boolean hasLiveMetadata() {
        return live.hasMetadata;
    }

    /** Whether the engine has every frozen batch. */
    boolean isOnlyLive() {
        return batches.length == 1;
    }

    /**
     * Whether the live batch may be written to, since not too many wait for the engine. After a failure the next freeze
     * tells.
     */
    boolean hasRoom() {
        synchronized (lock) {
            return batches.length - 1 <= limits.frozenMax() || failure != null;
        }
    }

    /**
     * Freezes the live batch and begins another.
     *
     * @return the one to be committed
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

    /** Another engine is in use, which is at this position: everything that was pending is dropped. */
    void restart(AppliedPosition position, long engineBytes) {
        synchronized (lock) {
            live = new Batch(position);
            live.engineBytes = engineBytes;
            batches = new Batch[] {live};
            applied = position;
            committed = position;
        }
    }

    // ---- commit loop ----

    /** The engine has the oldest batch, which is this one. */
    void removeCommitted(Batch frozen, long engineBytes) {
        synchronized (lock) {
            committed = frozen.applied;
            batches[1].engineBytes = engineBytes;
            batches = Arrays.copyOfRange(batches, 1, batches.length);
        }
    }

    /** The engine has failed: {@link #freeze} fails from now on. */
    void fail(StorageException failed) {
        synchronized (lock) {
            failure = failed;
        }
    }

    // ---- any thread ----

    /** Oldest first, the live one last. Not to be changed. */
    Batch[] batches() {
        return batches;
    }

    AppliedPosition applied() {
        return applied;
    }

    /** The last entry whose rows the engine has. */
    AppliedPosition committed() {
        return committed;
    }

    /** The bytes of their keys and values. */
    long sizeBytes() {
        long bytes = 0;
        for (Batch batch : batches) {
            bytes += batch.sizeBytes;
        }
        return bytes;
    }

    /** The engine's rows and the pending ones, none of them counted twice. */
    long usedBytes() {
        Batch[] all = batches;
        long bytes = all[0].engineBytes;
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
     * Rows that go down to the engine in one transaction.
     *
     * <p>Written by the apply loop until it is frozen; read by any thread at any time. Ascending keys of an
     * {@link KeyOrder#ASCENDING} table go to its {@link RowLog}; everything else, deletions included, to an ordered map,
     * which is newer than the log where both hold a key.
     */
    static final class Batch {

        private final @Nullable RowLog[] logs = new RowLog[Tables.ALL.size()];
        private final List<ConcurrentSkipListMap<byte[], byte[]>> maps = new ArrayList<>(Tables.ALL.size());
        AppliedPosition applied;
        private int rows;
        private int deletions;
        private boolean hasMetadata;
        /** Written by the apply loop alone, read by any thread. */
        private volatile long sizeBytes;
        /** The size of the engine's rows; set when this becomes the oldest batch. */
        private volatile long engineBytes;

        Batch(AppliedPosition applied) {
            this.applied = applied;
            for (Table table : Tables.ALL) {
                logs[table.id()] = table.keyOrder() == KeyOrder.ASCENDING ? new RowLog() : null;
                maps.add(new ConcurrentSkipListMap<>(Arrays::compareUnsigned));
            }
        }

        void put(Table table, byte[] key, byte[] value) {
            RowLog log = logs[table.id()];
            // The map is newer than the log, so a key that the map holds must not go to the log.
            if (log != null && log.isNext(key) && !maps.get(table.id()).containsKey(key)) {
                log.append(key, value);
            } else {
                // An empty array that is not the mark: a fresh one, since the caller's could be shared.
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

        /** The row's value, {@link #DELETED}, or null if this batch says nothing of the key. */
        byte @Nullable [] get(Table table, byte[] key) {
            ConcurrentNavigableMap<byte[], byte[]> map = maps.get(table.id());
            byte[] value = map.isEmpty() ? null : map.get(key);
            RowLog log = logs[table.id()];
            return value == null && log != null ? log.get(key) : value;
        }

        /** Adds what this batch holds in the range to {@code sources}, newest first. */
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

        /** Every row, in an order in which the newest of two writes to a key comes last, and the applied position. */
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
     * Rows whose keys arrive in ascending order: an array that only grows.
     *
     * <p>One thread appends, any thread reads. A reader sees every row that was appended before whatever told it to look
     * (in the key space: the publication of the revision), and maybe later ones.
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

        /** Key and value in turns. */
        private byte[][] cells = new byte[2 * INITIAL_ROWS][];

        private int size;

        /** Whether {@code key} is greater than every key so far. Writer only. */
        boolean isNext(byte[] key) {
            return size == 0 || Arrays.compareUnsigned(key, cells[2 * size - 2]) > 0;
        }

        /** Appends; {@link #isNext} holds for the key. */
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

        /** The first of the leading {@code size} rows whose key is not below {@code key}. */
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

        /** Read after {@link #size()}: at least as new as the size, so every row that the size counts is in it. */
        private byte[][] cells() {
            return (byte[][]) CELLS.getAcquire(this);
        }
    }
}
