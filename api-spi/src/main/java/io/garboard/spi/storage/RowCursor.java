package io.garboard.spi.storage;

import java.nio.ByteBuffer;

/**
 * Walks rows in ascending order of their keys, compared as unsigned bytes, a prefix before what it is a prefix of.
 *
 * <p>Starts before the first row. Used by the thread that uses its {@link ReadView}, and only while that is open.
 */
public interface RowCursor extends AutoCloseable {

    /**
     * Moves to the next row. Once there is none, it stays so.
     *
     * @return whether there is one
     * @throws StorageException CORRUPT if the row cannot be read
     * @throws IllegalStateException if the cursor, its view or the storage has been closed
     */
    boolean next() throws StorageException;

    /** The current row's key, a fresh array. Call it only after {@link #next} returned true. */
    byte[] key() throws StorageException;

    /**
     * The current row's value, a fresh array. A caller that needs keys alone does not call it, and a backend does not read
     * the value before it is called.
     */
    byte[] value() throws StorageException;

    /**
     * Copies the current row's value to {@code target}, as
     * {@link ReadView#get(Table, byte[], ValueTarget)} does: for callers that look at many rows and keep none. An engine
     * that can do without an array of its own overrides this. Like {@link #value()}, it is called only after {@link #next}
     * returned true, and may be called more than once.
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

    /** Frees what the cursor holds. Closing twice is harmless. */
    @Override
    void close();
}
