package io.garboard.backend.lmdb;

import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * The keys that commits have changed while a {@link Compaction} copies the data file. To save memory, values are not
 * kept: the copy reads the current ones when it catches up.
 *
 * <p>Beyond {@link #KEYS_MAX} keys, {@link #overflowed} is set and the copy is abandoned. Guarded by the commit lock.
 */
final class TouchedKeys implements WriteBatch.Visitor {

    static final int KEYS_MAX = (int) Math.min(2_000_000, Runtime.getRuntime().maxMemory() / 1024);

    private final List<Table> tables = new ArrayList<>();
    private final List<byte[]> keys = new ArrayList<>();
    private boolean overflowed;
    private long writtenBytes;

    @Override
    public void put(Table table, byte[] key, byte[] value) {
        writtenBytes += value.length;
        add(table, key);
    }

    @Override
    public void delete(Table table, byte[] key) {
        add(table, key);
    }

    private void add(Table table, byte[] key) {
        writtenBytes += key.length;
        if (keys.size() < KEYS_MAX) {
            tables.add(table);
            keys.add(key.clone());
        } else {
            overflowed = true;
        }
    }

    boolean overflowed() {
        return overflowed;
    }

    /** Returns the total size of the changed keys, and of the values that were put. */
    long writtenBytes() {
        return writtenBytes;
    }

    int size() {
        return keys.size();
    }

    Table table(int i) {
        return tables.get(i);
    }

    byte[] key(int i) {
        return keys.get(i);
    }
}
