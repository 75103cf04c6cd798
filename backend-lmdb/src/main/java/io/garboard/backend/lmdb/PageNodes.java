package io.garboard.backend.lmdb;

import static io.garboard.backend.lmdb.DamagedException.unless;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Parses the entries of a branch or leaf page, and checks that they are packed contiguously at the end of the page.
 * LMDB moves entries by their stored sizes, so a wrong size would make it access memory beyond the page.
 *
 * <pre>
 * 0 page number u64, 8 pad u16, 10 flags u16, 12 lower u16 (end of the offsets), 14 upper u16 (start of the entries),
 * 16 u16 offset of each {@link Node}
 * </pre>
 */
final class PageNodes {

    private static final int HEADER_BYTES = 16;
    private static final int FLAGS_AT = 10;
    private static final int LOWER_AT = 12;
    private static final int UPPER_AT = 14;
    private static final int BRANCH = 0x01;
    private static final int LEAF = 0x02;
    private static final int KEY_BYTES_MAX = 511;

    private PageNodes() {}

    /** Validates a page and returns its entries. It must be a leaf if {@code leaf} is set, and otherwise a branch. */
    static Node[] of(ByteBuffer page, long number, boolean leaf) throws DamagedException {
        int lower = Short.toUnsignedInt(page.getShort(LOWER_AT));
        int upper = Short.toUnsignedInt(page.getShort(UPPER_AT));
        boolean validBounds = lower > HEADER_BYTES && lower % 2 == 0 && lower <= upper && upper <= page.capacity();
        unless(validBounds, number, "has an invalid header");
        unless(page.getShort(FLAGS_AT) == (leaf ? LEAF : BRANCH), number, "is of the wrong kind");
        Node[] nodes = new Node[(lower - HEADER_BYTES) / 2];
        long[] extents = new long[nodes.length];
        for (int i = 0; i < nodes.length; i++) {
            int offset = Short.toUnsignedInt(page.getShort(HEADER_BYTES + 2 * i));
            unless(offset + Node.HEADER_BYTES <= page.capacity(), number, "has an entry beyond its end");
            Node node = new Node(page, offset);
            unless(!leaf || hasKey(node), number, "has an entry without a key");
            nodes[i] = node;
            extents[i] = ((long) offset << Integer.SIZE) | (leaf ? node.bytesInLeaf() : node.bytesInBranch());
        }
        unless(isContiguous(extents, upper, page.capacity()), number, "has entries that overlap or leave gaps");
        return nodes;
    }

    private static boolean hasKey(Node node) {
        return node.keyBytes() > 0 && node.keyBytes() <= KEY_BYTES_MAX;
    }

    /** Whether the entries exactly fill the range. An extent is {@code offset << 32 | size}, before padding. */
    private static boolean isContiguous(long[] extents, int from, int to) {
        Arrays.sort(extents);
        long end = from;
        for (long extent : extents) {
            if (extent >>> Integer.SIZE != end) {
                return false;
            }
            end += ((extent & 0xffffffffL) + 1) & ~1L;
        }
        return end == to;
    }
}
