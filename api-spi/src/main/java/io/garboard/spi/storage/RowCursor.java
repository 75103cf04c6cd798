package io.garboard.spi.storage;

import java.nio.ByteBuffer;

/**
 * Iterates over rows in ascending key order. Keys are compared as unsigned bytes, and a prefix sorts first.
 *
 * <p>A cursor starts before the first row. Only the thread that uses its open {@link ReadView} may use it.
 */
public interface RowCursor extends AutoCloseable {

    /**
     * Moves to the next row. After the last row, every call returns false.
     *
     * @return whether there is a next row
     * @throws StorageException CORRUPT if the row cannot be read
     * @throws IllegalStateException if the cursor, its view or the storage has been closed
     */
    boolean next() throws StorageException;

    /** Returns the current row's key in a new array. Call this only after {@link #next} returned true. */
    byte[] key() throws StorageException;

    /**
     * Returns the current row's value in a new array. A backend does not read the value before this call, because some
     * callers need only the keys.
     */
    byte[] value() throws StorageException;

    /**
     * Copies the current row's value to {@code target}, as {@link ReadView#get(Table, byte[], ValueTarget)} does, for
     * callers that inspect many rows and keep none. Override this if the backend can avoid an intermediate array. Like
     * {@link #value()}, it is called only after {@link #next} returned true, and may be called more than once.
     *
     * @throws StorageException CORRUPT if the row cannot be read
     */
    default void value(ValueTarget target) throws StorageException {
        byte[] value = value();
        target.take(ByteBuffer.wrap(value), 0, value.length);
    }

    /**
     * The length of the current row's value. A snapshot measures every row before it copies any, so a backend that knows the length
     * without reading the value should override this.
     *
     * @throws StorageException CORRUPT if the row cannot be read
     */
    default int valueSize() throws StorageException {
        return value().length;
    }

    /** Releases the cursor's resources. Idempotent. */
    @Override
    void close();
}
