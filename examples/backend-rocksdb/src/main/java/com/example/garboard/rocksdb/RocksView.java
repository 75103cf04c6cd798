package com.example.garboard.rocksdb;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksIterator;
import org.rocksdb.RocksObject;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/** A RocksDB snapshot and its iterators. */
final class RocksView implements ReadView {

    private final RocksDB db;
    private final NativeCalls calls;
    private final Set<RocksView> openViews;
    private final Snapshot snapshot;
    private final ReadOptions options;
    private final Set<Cursor> cursors = new HashSet<>();

    RocksView(RocksDB db, NativeCalls calls, Set<RocksView> openViews) {
        this.db = db;
        this.calls = calls;
        this.openViews = openViews;
        snapshot = db.getSnapshot();
        options = new ReadOptions().setSnapshot(snapshot);
        openViews.add(this);
    }

    @Override
    public byte @Nullable [] get(Table table, byte[] key) throws StorageException {
        return calls.call(() -> db.get(requireOpen(options), Keys.encode(table, key)));
    }

    @Override
    public RowCursor scan(Table table, byte[] from, byte @Nullable [] to) throws StorageException {
        return calls.call(() -> new Cursor(table, from, to));
    }

    @Override
    public void close() {
        calls.release(this::free);
    }

    void free() {
        if (openViews.remove(this)) {
            List.copyOf(cursors).forEach(Cursor::free);
            options.close();
            db.releaseSnapshot(snapshot);
        }
    }

    private static <T extends RocksObject> T requireOpen(T handle) {
        if (!handle.isOwningHandle()) {
            throw new IllegalStateException("the view or cursor is closed");
        }
        return handle;
    }

    private final class Cursor implements RowCursor {

        private final Table table;
        private final ReadOptions bounded = new ReadOptions(requireOpen(options));
        private final Slice end;
        private final RocksIterator iterator;
        private boolean started;

        Cursor(Table table, byte[] from, byte @Nullable [] to) {
            this.table = table;
            end = new Slice(to == null ? Keys.end(table) : Keys.encode(table, to));
            iterator = db.newIterator(bounded.setIterateUpperBound(end));
            iterator.seek(Keys.encode(table, from));
            cursors.add(this);
        }

        @Override
        public boolean next() throws StorageException {
            return calls.call(() -> {
                if (requireOpen(iterator).isValid() && started) {
                    iterator.next();
                }
                started = true;
                // Without this, a corrupt block would look like the end of the table.
                iterator.status();
                return iterator.isValid();
            });
        }

        @Override
        public byte[] key() throws StorageException {
            return calls.call(() -> Keys.decode(table, row().key()));
        }

        @Override
        public byte[] value() throws StorageException {
            return calls.call(() -> row().value());
        }

        private RocksIterator row() {
            if (!started || !requireOpen(iterator).isValid()) {
                throw new IllegalStateException("the cursor is not at a row");
            }
            return iterator;
        }

        @Override
        public void close() {
            calls.release(this::free);
        }

        void free() {
            cursors.remove(this);
            iterator.close();
            bounded.close();
            end.close();
        }
    }
}
