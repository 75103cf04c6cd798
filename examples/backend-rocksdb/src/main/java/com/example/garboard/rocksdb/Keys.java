package com.example.garboard.rocksdb;

import io.garboard.spi.storage.Table;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes a key as the table's name, a zero byte and the key. All tables thus share one column family, which RocksDB
 * flushes atomically.
 */
final class Keys {

    private Keys() {}

    static byte[] encode(Table table, byte[] key) {
        byte[] name = table.name().getBytes(StandardCharsets.US_ASCII);
        byte[] stored = Arrays.copyOf(name, name.length + 1 + key.length);
        System.arraycopy(key, 0, stored, name.length + 1, key.length);
        return stored;
    }

    static byte[] decode(Table table, byte[] stored) {
        return Arrays.copyOfRange(stored, table.name().length() + 1, stored.length);
    }

    /** The exclusive upper bound of the table's keys. */
    static byte[] end(Table table) {
        return (table.name() + "\1").getBytes(StandardCharsets.US_ASCII);
    }
}
