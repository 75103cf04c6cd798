package io.garboard.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/** A leaf or branch page as it fills. */
final class PageBuilder {

    private static final int HUGE_ROW_PAGES = 32;

    private final boolean leaf;

    /** Keys and values, one behind the other. */
    private ByteBuffer content = ByteBuffer.allocate(1 << 13);

    private int contentBytes;
    private int[] keyBytes = new int[64];
    /** Of a value; or the page that a branch's entry leads to. */
    private long[] rest = new long[64];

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

    /** The page that the first entry of a branch leads to. */
    long firstChild() {
        return rest[0];
    }

    byte[] firstKey() {
        return firstKey;
    }

    /**
     * Whether an entry belongs on this page, which spans as many as it needs. As in bbolt, a leaf has at least two rows, since one
     * of just over 4 KiB would leave half of its two pages empty. A huge row wastes little alone, and readers then need less memory.
     */
    boolean takes(int keyLength, int valueBytes) {
        return count == 0
                || (leaf && count == 1 && pages() < HUGE_ROW_PAGES)
                || sizeBytes(count + 1, contentBytes + keyLength + (long) valueBytes)
                        <= (long) pages() * BoltWriter.PAGE_BYTES;
    }

    private static long sizeBytes(int entries, long contentBytes) {
        return Format.PAGE_HEADER_BYTES + (long) entries * Format.ENTRY_BYTES + contentBytes;
    }

    /** Adds an entry to a branch. */
    void addChild(byte[] key, long page) {
        add(key, 0, page, 0);
    }

    /** Adds an entry to a leaf, and returns the room for its value. */
    ByteBuffer addRow(byte[] key, int valueBytes, int entryFlags) {
        add(key, valueBytes, valueBytes, entryFlags);
        return content.limit(contentBytes).position(contentBytes - valueBytes);
    }

    private void add(byte[] key, int valueBytes, long restOfEntry, int entryFlags) {
        if (count == keyBytes.length) {
            keyBytes = Arrays.copyOf(keyBytes, 2 * count);
            rest = Arrays.copyOf(rest, 2 * count);
            flags = Arrays.copyOf(flags, 2 * count);
        }
        if (count == 0) {
            firstKey = key;
        }
        int end = Math.addExact(contentBytes, Math.addExact(key.length, valueBytes));
        if (end > content.capacity()) {
            ByteBuffer larger = ByteBuffer.allocate(Math.max(end, (int) Math.min(2L * content.capacity(), 1 << 30)));
            larger.put(content.limit(contentBytes).position(0));
            content = larger;
        }
        content.clear().put(contentBytes, key);
        contentBytes = end;
        keyBytes[count] = key.length;
        rest[count] = restOfEntry;
        flags[count] = entryFlags;
        count++;
    }

    /** How many pages it spans. */
    int pages() {
        return Math.toIntExact((sizeBytes(count, contentBytes) + BoltWriter.PAGE_BYTES - 1) / BoltWriter.PAGE_BYTES);
    }

    /** Writes it as page {@code number}; {@code target} is little-endian, and has zeros where {@link #pages} go. */
    void encode(ByteBuffer target, long number) {
        int start = target.position();
        target.putLong(number)
                .putShort((short) (leaf ? Format.LEAF : Format.BRANCH))
                .putShort((short) count)
                .putInt(pages() - 1);
        int place = count * Format.ENTRY_BYTES;
        for (int i = 0; i < count; i++) {
            if (leaf) {
                target.putInt(flags[i]).putInt(place).putInt(keyBytes[i]).putInt((int) rest[i]);
                place += (int) rest[i];
            } else {
                target.putInt(place).putInt(keyBytes[i]).putLong(rest[i]);
            }
            place += keyBytes[i] - Format.ENTRY_BYTES;
        }
        target.put(content.limit(contentBytes).position(0));
        target.position(start + pages() * BoltWriter.PAGE_BYTES);
    }

    /** Begins the next page. */
    void clear() {
        count = 0;
        contentBytes = 0;
    }

    /** A page of zeros, little-endian. */
    static ByteBuffer blank(int sizeBytes) {
        return ByteBuffer.allocate(sizeBytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
