package io.garboard.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Collects the entries of one leaf or branch page, and encodes the page. */
final class PageBuilder {

    private static final int HUGE_ROW_PAGES = 32;

    private final boolean leaf;

    /** The entries' keys and values, concatenated. */
    private ByteBuffer content = ByteBuffer.allocate(1 << 13);

    private int contentBytes;
    private int[] keyBytes = new int[64];
    /** For each entry, the value's size in a leaf, or the child's page number in a branch. */
    private long[] valueSizeOrChild = new long[64];

    private int[] flags = new int[64];
    private int count;
    private byte[] firstKey = {};

    PageBuilder(boolean leaf) {
        this.leaf = leaf;
    }

    boolean isEmpty() {
        return count == 0;
    }

    int count() {
        return count;
    }

    /** Returns the page number of a branch's first child. */
    long firstChild() {
        return valueSizeOrChild[0];
    }

    byte[] firstKey() {
        return firstKey;
    }

    /**
     * Whether another entry should go on this page, including its overflow pages. As in bbolt, a leaf takes a second
     * row even if it must grow, since a single row of just over 4 KiB would leave half of its two pages empty. The page
     * does not grow after a huge first row: alone it wastes little space, and readers need less memory. A branch
     * always takes a second child, or the tree would never narrow to a root.
     */
    boolean accepts(int keyLength, int valueBytes) {
        return count == 0
                || (count == 1 && (!leaf || pages() < HUGE_ROW_PAGES))
                || sizeBytes(count + 1, contentBytes + keyLength + (long) valueBytes)
                        <= (long) pages() * BoltWriter.PAGE_BYTES;
    }

    private static long sizeBytes(int entries, long contentBytes) {
        return Format.PAGE_HEADER_BYTES + (long) entries * Format.ENTRY_BYTES + contentBytes;
    }

    void addChild(byte[] key, long page) {
        add(key, 0, page, 0);
    }

    /** Adds an entry to a leaf, and returns the buffer to write its value to. */
    ByteBuffer addRow(byte[] key, int valueBytes, int entryFlags) {
        add(key, valueBytes, valueBytes, entryFlags);
        return content.limit(contentBytes).position(contentBytes - valueBytes);
    }

    private void add(byte[] key, int valueBytes, long sizeOrChild, int entryFlags) {
        if (count == keyBytes.length) {
            keyBytes = Arrays.copyOf(keyBytes, 2 * count);
            valueSizeOrChild = Arrays.copyOf(valueSizeOrChild, 2 * count);
            flags = Arrays.copyOf(flags, 2 * count);
        }
        if (count == 0) {
            firstKey = key;
        }
        int end = Math.addExact(contentBytes, Math.addExact(key.length, valueBytes));
        if (end > content.capacity()) {
            // Not doubled: a value just above the last one would take twice its size.
            ByteBuffer larger = ByteBuffer.allocate(Math.max(end, end + end / 8));
            larger.put(content.limit(contentBytes).position(0));
            content = larger;
        }
        content.clear().put(contentBytes, key);
        contentBytes = end;
        keyBytes[count] = key.length;
        valueSizeOrChild[count] = sizeOrChild;
        flags[count] = entryFlags;
        count++;
    }

    /** Returns the number of file pages that the entries need, including overflow pages. */
    int pages() {
        return Math.toIntExact((sizeBytes(count, contentBytes) + BoltWriter.PAGE_BYTES - 1) / BoltWriter.PAGE_BYTES);
    }

    /** Encodes the page. {@code target} must be little-endian, and zeroed for {@link #pages} pages. */
    void encode(ByteBuffer target, long number) {
        int start = target.position();
        target.putLong(number)
                .putShort((short) (leaf ? Format.LEAF : Format.BRANCH))
                .putShort((short) count)
                .putInt(pages() - 1);
        int keyOffset = count * Format.ENTRY_BYTES;
        for (int i = 0; i < count; i++) {
            if (leaf) {
                target.putInt(flags[i]).putInt(keyOffset).putInt(keyBytes[i]).putInt((int) valueSizeOrChild[i]);
                keyOffset += (int) valueSizeOrChild[i];
            } else {
                target.putInt(keyOffset).putInt(keyBytes[i]).putLong(valueSizeOrChild[i]);
            }
            keyOffset += keyBytes[i] - Format.ENTRY_BYTES;
        }
        target.put(content.limit(contentBytes).position(0));
        target.position(start + pages() * BoltWriter.PAGE_BYTES);
    }

    void clear() {
        count = 0;
        contentBytes = 0;
    }

    /** Returns a zeroed, little-endian buffer. */
    static ByteBuffer blank(int sizeBytes) {
        return ByteBuffer.allocate(sizeBytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
