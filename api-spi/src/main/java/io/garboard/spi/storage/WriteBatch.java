package io.garboard.spi.storage;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes that are applied atomically, in the order they were added: of two writes to one key, the later wins.
 *
 * <p>A batch can be cleared and reused without allocation. It does not copy the arrays given to it, so neither the
 * caller nor the backend may change them until {@link #clear}. Not thread-safe.
 */
public final class WriteBatch {

    /** Receives the operations of a batch in order. */
    public interface Visitor {
        /** Sets {@code key} to {@code value}, replacing any existing value. */
        void put(Table table, byte[] key, byte[] value) throws StorageException;

        /** Removes {@code key}. A missing key is not an error. */
        void delete(Table table, byte[] key) throws StorageException;
    }

    /** Converts a value to its stored form. */
    @FunctionalInterface
    public interface Encoding {
        /** Returns the stored form in a new array. Every value must grow by the same number of bytes. */
        byte[] encode(Table table, byte[] key, byte[] value);
    }

    private static final int INITIAL_CAPACITY = 64;

    private Table[] tables = new Table[INITIAL_CAPACITY];
    private byte[][] keys = new byte[INITIAL_CAPACITY][];
    private byte[] @Nullable [] values = new byte[INITIAL_CAPACITY] @Nullable [];
    private int size;
    private int puts;
    private long sizeBytes;
    private @Nullable Encoding encoding;

    /** Adds a put operation. The key and the value may be empty. */
    public void put(Table table, byte[] key, byte[] value) {
        add(table, key, value);
        puts++;
        sizeBytes += value.length;
    }

    /** Adds a delete operation. */
    public void delete(Table table, byte[] key) {
        add(table, key, null);
    }

    private void add(Table table, byte[] key, byte @Nullable [] value) {
        if (size == keys.length) {
            grow();
        }
        tables[size] = table;
        keys[size] = key;
        values[size] = value;
        size++;
        sizeBytes += key.length;
    }

    private void grow() {
        int capacity = keys.length * 2;
        tables = Arrays.copyOf(tables, capacity);
        keys = Arrays.copyOf(keys, capacity);
        values = Arrays.copyOf(values, capacity);
    }

    /**
     * Returns a view of this batch that encodes each value as it is visited, so that the values are never all copied at
     * once. The view is valid until this batch changes, and nothing may be added to it.
     *
     * @param moreBytes the number of bytes that the encoding adds to each value
     */
    public WriteBatch encoded(int moreBytes, Encoding values) {
        WriteBatch encoded = new WriteBatch();
        encoded.tables = tables;
        encoded.keys = keys;
        encoded.values = this.values;
        encoded.size = size;
        encoded.puts = puts;
        encoded.sizeBytes = sizeBytes + (long) moreBytes * puts;
        encoded.encoding = values;
        return encoded;
    }

    /** Passes every operation to {@code visitor}, in the order they were added. Stops at the first exception. */
    public void forEach(Visitor visitor) throws StorageException {
        for (int i = 0; i < size; i++) {
            byte[] value = values[i];
            if (value == null) {
                visitor.delete(tables[i], keys[i]);
            } else {
                visitor.put(tables[i], keys[i], encoding == null ? value : encoding.encode(tables[i], keys[i], value));
            }
        }
    }

    /** Returns the number of operations. */
    public int size() {
        return size;
    }

    /** Returns the number of puts. The other operations are deletes. */
    public int puts() {
        return puts;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** Returns the total size of all keys and values. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /** Removes all operations, and drops the references to their arrays. */
    public void clear() {
        Arrays.fill(tables, 0, size, null);
        Arrays.fill(keys, 0, size, null);
        Arrays.fill(values, 0, size, null);
        size = 0;
        puts = 0;
        sizeBytes = 0;
    }
}
