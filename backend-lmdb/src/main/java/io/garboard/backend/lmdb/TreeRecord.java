package io.garboard.backend.lmdb;

import java.nio.ByteBuffer;

/**
 * LMDB's descriptor of a B+tree (MDB_db), stored in a meta page or under a table's name in the main tree.
 *
 * <pre>
 * 0 page size u32 (set only for the tree of free pages), 4 flags u16, 6 depth u16, 8 statistics, 40 root page u64
 * </pre>
 */
record TreeRecord(int flags, int depth, long root) {

    static final int BYTES = 48;

    /** The root page number of an empty tree. */
    private static final long NO_PAGE = -1;

    static TreeRecord at(ByteBuffer page, int offset) {
        return new TreeRecord(
                Short.toUnsignedInt(page.getShort(offset + 4)),
                Short.toUnsignedInt(page.getShort(offset + 6)),
                page.getLong(offset + 40));
    }

    boolean isEmpty() {
        return root == NO_PAGE;
    }
}
