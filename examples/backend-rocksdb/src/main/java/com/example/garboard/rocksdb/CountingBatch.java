package com.example.garboard.rocksdb;

import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * A write batch that also updates the stored total size of all rows. The storage quota needs a size that falls with
 * each delete, whereas RocksDB's estimates fall only when it compacts its files.
 */
final class CountingBatch implements WriteBatch.Visitor, AutoCloseable {

    /** The key that stores the live byte count. It lies outside every table's key range. */
    private static final byte[] COUNT_KEY = {0};

    private static final byte[] LENGTH_ONLY = {};

    private final org.rocksdb.WriteBatch batch = new org.rocksdb.WriteBatch();
    private final Map<ByteBuffer, Integer> pendingLengths = new HashMap<>();
    private final RocksDB db;
    private final NativeCalls calls;
    private long liveBytes;

    CountingBatch(RocksDB db, NativeCalls calls) throws RocksDBException {
        this.db = db;
        this.calls = calls;
        liveBytes = liveBytes(db);
    }

    static long liveBytes(RocksDB db) throws RocksDBException {
        byte[] count = db.get(COUNT_KEY);
        return count == null ? 0 : ByteBuffer.wrap(count).getLong();
    }

    @Override
    public void put(Table table, byte[] key, byte[] value) throws StorageException {
        calls.run(() -> batch.put(counted(Keys.encode(table, key), value.length), value));
    }

    @Override
    public void delete(Table table, byte[] key) throws StorageException {
        calls.run(() -> batch.delete(counted(Keys.encode(table, key), RocksDB.NOT_FOUND)));
    }

    private byte[] counted(byte[] key, int length) throws RocksDBException {
        Integer pending = pendingLengths.put(ByteBuffer.wrap(key), length);
        liveBytes += rowBytes(key, length) - rowBytes(key, pending != null ? pending : db.get(key, LENGTH_ONLY));
        return key;
    }

    private static long rowBytes(byte[] key, long length) {
        return length == RocksDB.NOT_FOUND ? 0 : key.length + length;
    }

    void write() throws RocksDBException {
        batch.put(COUNT_KEY, ByteBuffer.allocate(Long.BYTES).putLong(liveBytes).array());
        try (WriteOptions options = new WriteOptions()) {
            // Skip RocksDB's WAL, since Garboard replays its own after a crash.
            db.write(options.setDisableWAL(true), batch);
        }
    }

    @Override
    public void close() {
        batch.close();
    }
}
