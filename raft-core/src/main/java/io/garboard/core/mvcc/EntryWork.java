package io.garboard.core.mvcc;

/**
 * Limits the comparing and copying that the commands of one log entry may cause. Otherwise a few bytes could demand
 * hours of comparisons or more copies than fit in memory, and the WAL would replay them at every startup.
 *
 * <p>The limits are part of the log's semantics, so their values must never change. The outcome depends only on the
 * entry and the state, so all members refuse the same commands. Confined to one thread.
 */
final class EntryWork {

    /** The limit on the bytes compared per log entry. Comparing this much takes seconds. */
    private static final long COMPARED_BYTES_MAX = 1L << 32;

    /** The cost of a row lookup, expressed as the bytes that could be compared in the same time. */
    private static final int ROW_BYTES = 1024;

    private static final int KEY_BYTES = 64;

    /** The copy limit per log entry. Copied values stay in memory until the backend commits them. */
    private static final long COPIED_BYTES_MAX = 16L << 20;

    /** A command that compares at most this much is allowed even if its log entry has exceeded the limit. */
    private static final long COMPARED_BYTES_FREE = 4L << 20;

    private static final long COPIED_BYTES_FREE = 16L << 10;

    private long comparedBytes;
    private long copiedBytes;
    private long comparedByCommand;
    private long copiedByCommand;

    void beginEntry() {
        comparedBytes = 0;
        copiedBytes = 0;
    }

    void beginCommand() {
        comparedByCommand = 0;
        copiedByCommand = 0;
    }

    /** Charges for comparing this many keys, and returns whether the limit allows it. */
    boolean mayCompare(long keys) {
        return compare(keys * KEY_BYTES);
    }

    /** Charges for comparing a row's value, and returns whether the limit allows it. */
    boolean mayCompare(byte[] row) {
        return compare(ROW_BYTES + (long) row.length);
    }

    private boolean compare(long bytes) {
        comparedBytes += bytes;
        comparedByCommand += bytes;
        return comparedBytes <= COMPARED_BYTES_MAX || comparedByCommand <= COMPARED_BYTES_FREE;
    }

    /**
     * Charges for copying a stored value for a put with {@code ignore_value}, and returns whether the limit allows it.
     * A value of any size is allowed as long as the log entry's earlier copies are within the limit.
     */
    boolean mayCopy(byte[] row) {
        boolean fits = copiedBytes <= COPIED_BYTES_MAX;
        copiedBytes += row.length;
        copiedByCommand += row.length;
        return fits || copiedByCommand <= COPIED_BYTES_FREE;
    }
}
