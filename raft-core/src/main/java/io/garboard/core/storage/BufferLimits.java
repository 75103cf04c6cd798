package io.garboard.core.storage;

/**
 * Limits the rows that are buffered in memory until the backend commits them.
 *
 * @param rowsMax the number of rows at which the current batch is full
 * @param sizeBytesMax the size of keys and values at which the current batch is full
 * @param frozenMax the buffer is full while more than this number of batches wait to be committed
 */
public record BufferLimits(int rowsMax, long sizeBytesMax, int frozenMax) {

    /** Batches of 10,000 rows, as in etcd, or 32 MiB. The buffer is full once three batches wait for the backend. */
    public static final BufferLimits DEFAULT = new BufferLimits(10_000, 32L << 20, 2);

    public BufferLimits {
        if (rowsMax < 1 || sizeBytesMax < 1 || frozenMax < 1) {
            throw new IllegalArgumentException("rowsMax: " + rowsMax + ", sizeBytesMax: " + sizeBytesMax
                    + ", frozenMax: " + frozenMax + " (expected: each >= 1)");
        }
    }
}
