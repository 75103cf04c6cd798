package io.garboard.core.storage;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The sum of the row hashes of each table. Immutable.
 *
 * <p>Stored as 8 bytes per table, big-endian, in the order of their IDs, followed by {@link #rowBytes} and the highest
 * key ever put into {@link Tables#KEY}.
 */
final class TableDigests {

    private static final byte[] EMPTY = {};
    /** The slot of {@link #sums} that holds {@link #rowBytes}. */
    private static final int BYTES = Tables.ALL.size();

    private static final int SUMS_BYTES = (BYTES + 1) * Long.BYTES;
    /** A lower bound on the bytes that any backend needs for a row's key and bookkeeping. */
    static final int ROW_OVERHEAD_BYTES = 8;

    private final long[] sums;

    /** The highest key ever put into the key table. A put above it is an insert, and has no old row to look up. */
    private final byte[] highestKey;

    private TableDigests(long[] sums, byte[] highestKey) {
        this.sums = sums;
        this.highestKey = highestKey;
    }

    /** Reads the stored digests. Returns null if their row is missing or corrupt. */
    static @Nullable TableDigests read(ReadView view) throws StorageException {
        byte[] row;
        try {
            row = view.get(Tables.META, LocalRows.DIGESTS);
        } catch (StorageException e) {
            rethrowUnlessDamage(e);
            return null;
        }
        if (row == null || row.length < SUMS_BYTES) {
            return null;
        }
        long[] sums = new long[BYTES + 1];
        ByteBuffer.wrap(row).asLongBuffer().get(sums);
        return new TableDigests(sums, Arrays.copyOfRange(row, SUMS_BYTES, row.length));
    }

    /** Computes the digests by scanning every table. Ignores bad checksums, which a later read will report. */
    static TableDigests compute(ReadView view) throws StorageException {
        long[] sums = new long[BYTES + 1];
        byte[] highestKey = EMPTY;
        for (Table table : Tables.ALL) {
            try (RowCursor rows = view.scan(table, EMPTY, null)) {
                while (rows.next()) {
                    try {
                        sums[table.id()] += hash(table, rows);
                        sums[BYTES] += isCovered(table, rows.key()) ? bytes(rows.value()) : 0;
                    } catch (StorageException e) {
                        rethrowUnlessDamage(e);
                    }
                    if (table.equals(Tables.KEY) && Arrays.compareUnsigned(rows.key(), highestKey) > 0) {
                        highestKey = rows.key();
                    }
                }
            }
        }
        return new TableDigests(sums, highestKey);
    }

    private static void rethrowUnlessDamage(StorageException e) throws StorageException {
        if (!e.isDamage()) {
            throw e;
        }
    }

    long sum(Table table) {
        return sums[table.id()];
    }

    /** Returns the logical size of the replicated rows: a lower bound on the space that any backend uses for them. */
    long rowBytes() {
        return sums[BYTES];
    }

    private static long bytes(byte[] value) {
        return (long) ROW_OVERHEAD_BYTES + value.length;
    }

    void putTo(WriteBatch batch) {
        ByteBuffer row = ByteBuffer.allocate(SUMS_BYTES + highestKey.length);
        row.asLongBuffer().put(sums);
        batch.put(
                Tables.META, LocalRows.DIGESTS, row.put(SUMS_BYTES, highestKey).array());
    }

    /** Returns the hash of the cursor's current row, or 0 if the row is not replicated. */
    static long hash(Table table, RowCursor row) throws StorageException {
        byte[] key = row.key();
        return isCovered(table, key) ? hash(table, key, table.equals(Tables.KEY) ? EMPTY : row.value()) : 0;
    }

    private static boolean isCovered(Table table, byte[] key) {
        return !table.equals(Tables.META) || !(LocalRows.contains(table, key) || ChecksummedStorage.isMark(key));
    }

    /** Hashes a row. In the key table only the key is hashed, since the content of a revision never changes. */
    private static long hash(Table table, byte[] key, byte[] value) {
        long hash = key.length;
        for (byte next : key) {
            hash = (hash ^ (next & 0xff)) * 0x100000001B3L;
        }
        if (!table.equals(Tables.KEY)) {
            CRC32C crc = new CRC32C();
            crc.update(value);
            hash ^= crc.getValue();
        }
        // Without mixing, the differences between neighbouring keys could cancel in the sum.
        hash = (hash ^ (hash >>> 32)) * 0x9E3779B97F4A7C15L;
        return hash ^ (hash >>> 29);
    }

    /** Returns the digests as they will be after {@code batch} commits; this object if they do not change. */
    TableDigests after(WriteBatch batch, StateMachineStorage backend) throws StorageException {
        try (Update update = new Update(this, backend)) {
            batch.forEach(update);
            return Arrays.equals(update.sums, sums) && update.inserted.isEmpty()
                    ? this
                    : new TableDigests(update.sums, update.highestKey);
        }
    }

    private static final class Update implements WriteBatch.Visitor, AutoCloseable {

        private record Row(Table table, ByteString key) {}

        private record Digest(long hash, long bytes) {
            static final Digest ABSENT = new Digest(0, 0);

            static Digest of(Table table, byte[] key, byte[] value) {
                return new Digest(TableDigests.hash(table, key, value), TableDigests.bytes(value));
            }
        }

        private final StateMachineStorage backend;
        private final long[] sums;
        private byte[] highestKey;

        /** The keys that the batch appends to the key table, ascending. {@link #insertedValues} has their values. */
        private final List<byte[]> inserted = new ArrayList<>();

        private final List<byte[]> insertedValues = new ArrayList<>();
        /** The digests of the rows that the batch has written, other than appends to the key table. */
        private final Map<Row, Digest> written = new HashMap<>();

        private @Nullable ReadView view;

        Update(TableDigests before, StateMachineStorage backend) {
            this.backend = backend;
            this.sums = before.sums.clone();
            this.highestKey = before.highestKey;
        }

        @Override
        public void put(Table table, byte[] key, byte[] value) throws StorageException {
            if (table.equals(Tables.KEY) && Arrays.compareUnsigned(key, highestKey) > 0) {
                highestKey = key;
                inserted.add(key);
                insertedValues.add(value);
                sums[BYTES] += bytes(value);
                sums[table.id()] += hash(table, key, value);
            } else if (isCovered(table, key)) {
                replace(table, key, Digest.of(table, key, value));
            }
        }

        @Override
        public void delete(Table table, byte[] key) throws StorageException {
            boolean absent = table.equals(Tables.KEY) && Arrays.compareUnsigned(key, highestKey) > 0;
            if (!absent && isCovered(table, key)) {
                replace(table, key, Digest.ABSENT);
            }
        }

        private void replace(Table table, byte[] key, Digest next) throws StorageException {
            Digest earlier = written.put(new Row(table, UnsafeByteOperations.unsafeWrap(key)), next);
            Digest previous = earlier != null ? earlier : existing(table, key);
            sums[table.id()] += next.hash - previous.hash;
            sums[BYTES] += next.bytes - previous.bytes;
        }

        private Digest existing(Table table, byte[] key) throws StorageException {
            int at = table.equals(Tables.KEY) ? Collections.binarySearch(inserted, key, Arrays::compareUnsigned) : -1;
            if (at >= 0) {
                return Digest.of(table, key, insertedValues.get(at));
            }
            if (view == null) {
                view = backend.openReadView();
            }
            byte[] value = view.get(table, key);
            return value == null ? Digest.ABSENT : Digest.of(table, key, value);
        }

        @Override
        public void close() {
            if (view != null) {
                view.close();
            }
        }
    }
}
