package io.garboard.backend.sqlite;

import java.nio.ByteBuffer;

/**
 * Packs a key in etcd's revision format into SQLite's 64-bit rowid. A rowid table needs no separate index, and keeps a
 * value of several kilobytes in its leaf page.
 *
 * <pre>
 * key   main u64 big-endian, '_', sub u64 big-endian, and 't' if it is a tombstone     17 or 18 bytes
 * row   main (43 bits), sub (19 bits), tombstone (1 bit)                               0 to 2^63 - 1
 * </pre>
 *
 * <p>The packing preserves order. A revision that does not fit (beyond 8 trillion, or half a million changes in one
 * transaction) is stored as a blob, like any other key.
 */
final class RevisionKey {

    /** The sentinel for "no rowid", as for a key that cannot be packed. */
    static final long NONE = -1;

    private static final int KEY_BYTES = 17;
    private static final int SEPARATOR_AT = 8;
    private static final byte SEPARATOR = '_';
    private static final byte TOMBSTONE = 't';
    private static final int SUB_BITS = 19;
    private static final long MAIN_END = 1L << 43;
    private static final long SUB_END = 1L << SUB_BITS;

    private RevisionKey() {}

    /** Returns the rowid for {@code key}, or {@link #NONE} if the key is not a revision that fits. */
    static long pack(byte[] key) {
        boolean tombstone = key.length == KEY_BYTES + 1 && key[KEY_BYTES] == TOMBSTONE;
        if ((key.length != KEY_BYTES && !tombstone) || key[SEPARATOR_AT] != SEPARATOR) {
            return NONE;
        }
        ByteBuffer in = ByteBuffer.wrap(key);
        long main = in.getLong(0);
        long sub = in.getLong(SEPARATOR_AT + 1);
        if (main < 0 || main >= MAIN_END || sub < 0 || sub >= SUB_END) {
            return NONE;
        }
        return main << (SUB_BITS + 1) | sub << 1 | (tombstone ? 1 : 0);
    }

    static byte[] unpack(long row) {
        boolean tombstone = (row & 1) != 0;
        ByteBuffer out = ByteBuffer.allocate(tombstone ? KEY_BYTES + 1 : KEY_BYTES)
                .putLong(row >>> (SUB_BITS + 1))
                .put(SEPARATOR)
                .putLong(row >>> 1 & (SUB_END - 1));
        if (tombstone) {
            out.put(TOMBSTONE);
        }
        return out.array();
    }

    /**
     * Returns the rowid at which a scan from {@code key} starts, or {@link #NONE} if {@code key} is beyond every main
     * revision that fits. The scan may still have to skip smaller keys that have the same main revision.
     */
    static long floor(byte[] key) {
        long exact = pack(key);
        if (exact != NONE) {
            return exact;
        }
        byte[] main = new byte[Long.BYTES];
        System.arraycopy(key, 0, main, 0, Math.min(key.length, Long.BYTES));
        long value = ByteBuffer.wrap(main).getLong();
        return value < 0 || value >= MAIN_END ? NONE : value << (SUB_BITS + 1);
    }
}
