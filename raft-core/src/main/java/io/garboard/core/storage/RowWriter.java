package io.garboard.core.storage;

import io.garboard.spi.storage.Table;

/**
 * Accepts the apply loop's row writes. All rows of one command reach the backend in the same atomic batch as the
 * command's applied index. Callers do not control the batch boundaries.
 *
 * <p>Confined to the apply loop. Arrays are not copied, and must not be modified afterwards.
 */
public interface RowWriter {

    void put(Table table, byte[] key, byte[] value);

    void delete(Table table, byte[] key);
}
