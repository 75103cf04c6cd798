package io.garboard.core.storage;

import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.ValueTarget;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges pending rows and the backend's rows in ascending key order. For equal keys the newest source wins, and the row
 * is skipped if that source has deleted it.
 */
final class MergedCursor implements RowCursor {

    private final Source[] sources;
    private final byte[][] heads;
    private final BackendSource backend;
    private int current = -1;

    /** @param newestFirst the pending sources; {@code backend} is older than all of them */
    MergedCursor(List<Source> newestFirst, RowCursor backend) throws StorageException {
        this.backend = new BackendSource(backend);
        sources = newestFirst.toArray(new Source[newestFirst.size() + 1]);
        sources[newestFirst.size()] = this.backend;
        heads = new byte[sources.length][];
        for (int i = 0; i < sources.length; i++) {
            heads[i] = sources[i].next();
        }
    }

    @Override
    public boolean next() throws StorageException {
        if (sources.length == 1) {
            return nextOfBackend();
        }
        do {
            passCurrent();
            current = least();
        } while (current >= 0 && sources[current].isDeleted());
        return current >= 0;
    }

    private boolean nextOfBackend() throws StorageException {
        if (current == 0) {
            heads[0] = backend.next();
        }
        current = 0;
        return heads[0] != null;
    }

    /** Advances every source that is positioned at the current key. */
    private void passCurrent() throws StorageException {
        if (current < 0) {
            return;
        }
        byte[] key = heads[current];
        for (int i = sources.length - 1; i >= current; i--) {
            if (heads[i] != null && Arrays.equals(heads[i], key)) {
                heads[i] = sources[i].next();
            }
        }
    }

    /** Returns the index of the newest source among those with the smallest key; -1 if all are exhausted. */
    private int least() {
        int least = -1;
        for (int i = 0; i < sources.length; i++) {
            if (heads[i] != null && (least < 0 || Arrays.compareUnsigned(heads[i], heads[least]) < 0)) {
                least = i;
            }
        }
        return least;
    }

    @Override
    public byte[] key() {
        return heads[current];
    }

    @Override
    public byte[] value() throws StorageException {
        return sources[current].value();
    }

    @Override
    public void value(ValueTarget target) throws StorageException {
        sources[current].value(target);
    }

    @Override
    public void close() {
        backend.cursor.close();
    }

    /** One of the sorted sources that are merged. Starts before its first row. */
    interface Source {

        /** Moves to the next row. Returns its key, which the merge compares, or null past the end. */
        byte @Nullable [] next() throws StorageException;

        /** Returns the current row's value. Must not be called for a deleted row. */
        byte[] value() throws StorageException;

        /** Writes the current row's value to {@code target}, without an intermediate array if possible. */
        default void value(ValueTarget target) throws StorageException {
            byte[] value = value();
            target.room(value.length).put(value);
        }

        /** Returns whether the current row is a deletion marker. Does not read the value. */
        @SuppressWarnings("ReferenceEquality") // DELETED is a sentinel, unlike any empty value
        default boolean isDeleted() {
            return false;
        }
    }

    private record BackendSource(RowCursor cursor) implements Source {

        @Override
        public byte @Nullable [] next() throws StorageException {
            return cursor.next() ? cursor.key() : null;
        }

        @Override
        public byte[] value() throws StorageException {
            return cursor.value();
        }

        @Override
        public void value(ValueTarget target) throws StorageException {
            cursor.value(target);
        }
    }

    /** The rows of a {@link PendingRows.RowLog} within a range, as of the source's creation. */
    static final class LogSource implements Source {

        private final PendingRows.RowLog log;
        private final int end;
        private int index;

        LogSource(PendingRows.RowLog log, byte[] from, byte @Nullable [] to) {
            this.log = log;
            int size = log.size();
            this.end = to == null ? size : log.lowerBound(to, size);
            this.index = log.lowerBound(from, size) - 1;
        }

        @Override
        public byte @Nullable [] next() {
            index++;
            return index < end ? log.key(index) : null;
        }

        @Override
        public byte[] value() {
            return log.value(index);
        }
    }

    /** The rows of a batch's map within a range. */
    static final class MapSource implements Source {

        private final Iterator<Map.Entry<byte[], byte[]>> rows;
        private byte[] value = PendingRows.DELETED;

        MapSource(ConcurrentNavigableMap<byte[], byte[]> range) {
            rows = range.entrySet().iterator();
        }

        @Override
        public byte @Nullable [] next() {
            if (!rows.hasNext()) {
                return null;
            }
            Map.Entry<byte[], byte[]> row = rows.next();
            value = row.getValue();
            return row.getKey();
        }

        @Override
        public byte[] value() {
            return value;
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // DELETED is a sentinel, unlike any empty value
        public boolean isDeleted() {
            return value == PendingRows.DELETED;
        }
    }
}
