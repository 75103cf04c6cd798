package io.garboard.undelete.cluster;

/**
 * Chooses how many keys the next page of a range has. etcd counts the rest of the range for every page, so pages should
 * be few. But it limits a page by keys and not by bytes, and the command's heap may be only 56 MiB.
 */
final class PageSize {
    /** So many keys fit into the heap, even with values of 1.5 MiB. */
    private static final int SAFE_KEYS = 16;

    /** A page of more keys is refused unread if it exceeds this. */
    static final int BYTES_MAX = 4 << 20;

    private static final int TARGET_BYTES = BYTES_MAX / 2;

    /** The server builds a page even if it is refused. This is about what kubectl asks for. */
    private static final int KEYS_MAX = 512;

    private int keys = SAFE_KEYS;

    /** The keys of a refused page that are still to be read, in safe pages. So no row is asked for in vain twice. */
    private int refusedKeys;

    int keys() {
        return keys;
    }

    boolean isSafe() {
        return keys == SAFE_KEYS;
    }

    void received(int rows, long bytes) {
        refusedKeys = Math.max(0, refusedKeys - rows);
        if (refusedKeys == 0) {
            long fitting = (long) TARGET_BYTES * rows / Math.max(1, bytes);
            keys = (int) Math.max(SAFE_KEYS, Math.min(fitting, Math.min(4 * keys, KEYS_MAX)));
        }
    }

    void refused() {
        refusedKeys = keys;
        keys = SAFE_KEYS;
    }
}
