package io.garboard.bolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One in-order traversal of a B+tree. Keys must ascend across all pages, including branches, and the depth is limited,
 * so a cycle in a corrupt file is detected.
 */
final class Walk {

    private static final int DEPTH_MAX = 64;

    interface Entries {

        void entry(byte[] key, ByteBuffer value, boolean isBucket) throws IOException;
    }

    private final BoltFile file;
    private final Entries entries;
    /** One reusable page buffer for each tree level. */
    private final List<@Nullable ByteBuffer> pages = new ArrayList<>();

    private byte @Nullable [] lastKey;
    /** Whether the last key came from a branch page, so that the child page's first key may equal it. */
    private boolean lastKeyIsFromBranch;

    Walk(BoltFile file, Entries entries) {
        this.file = file;
        this.entries = entries;
    }

    void walk(long root) throws IOException {
        walk(root, 0);
    }

    private void walk(long number, int depth) throws IOException {
        if (depth == DEPTH_MAX) {
            throw file.corrupt("page " + number + " is nested too deeply");
        }
        if (depth == pages.size()) {
            pages.add(null);
        }
        ByteBuffer page = file.page(number, pages.get(depth));
        pages.set(depth, page);
        int flags = page.getShort(Format.FLAGS_AT);
        if (flags == Format.LEAF) {
            leaf(page, number);
        } else if (flags == Format.BRANCH) {
            branch(page, number, depth);
        } else {
            throw file.corrupt("page " + number + " is neither a leaf nor a branch");
        }
    }

    private void branch(ByteBuffer page, long number, int depth) throws IOException {
        int count = count(page, number);
        for (int i = 0; i < count; i++) {
            checkOrder(branchKey(page, number, i), i == 0, number);
            lastKeyIsFromBranch = true;
            walk(page.getLong(entryAt(i) + 8), depth + 1);
        }
    }

    /** Checks that the key is in order after the last key, and records it as the new last key. */
    private void checkOrder(byte[] key, boolean isFirst, long number) throws IOException {
        int order = lastKey == null ? 1 : Arrays.compareUnsigned(key, lastKey);
        if (order < 0 || (order == 0 && !(lastKeyIsFromBranch && isFirst))) {
            throw file.corrupt("page " + number + " has keys that are out of order");
        }
        lastKey = key;
    }

    private byte[] branchKey(ByteBuffer page, long number, int index) throws IOException {
        int at = entryAt(index);
        return bytes(page, number, at + Integer.toUnsignedLong(page.getInt(at)), page.getInt(at + 4));
    }

    private static int entryAt(int index) {
        return Format.PAGE_HEADER_BYTES + index * Format.ENTRY_BYTES;
    }

    private int count(ByteBuffer page, long number) throws IOException {
        int count = Short.toUnsignedInt(page.getShort(Format.COUNT_AT));
        if (entryAt(count) > page.limit()) {
            throw file.corrupt("page " + number + " has more entries than fit");
        }
        return count;
    }

    /** Passes a leaf's entries to the callback. The leaf may be that of an inline bucket. */
    void leaf(ByteBuffer page, long number) throws IOException {
        if (page.limit() < Format.PAGE_HEADER_BYTES || page.getShort(Format.FLAGS_AT) != Format.LEAF) {
            throw file.corrupt("an inline bucket is not a leaf page");
        }
        int count = count(page, number);
        for (int i = 0; i < count; i++) {
            int at = entryAt(i);
            long keyAt = at + Integer.toUnsignedLong(page.getInt(at + 4));
            int keyBytes = page.getInt(at + 8);
            byte[] key = bytes(page, number, keyAt, keyBytes);
            checkOrder(key, i == 0, number);
            lastKeyIsFromBranch = false;
            int valueAt = (int) keyAt + keyBytes;
            int valueBytes = page.getInt(at + 12);
            if (valueBytes < 0 || valueBytes > page.limit() - valueAt) {
                throw file.corrupt("page " + number + " has a value that is out of bounds");
            }
            int limit = page.limit();
            page.limit(valueAt + valueBytes).position(valueAt);
            entries.entry(key, page, page.getInt(at) == Format.BUCKET);
            page.limit(limit).position(0);
        }
    }

    private byte[] bytes(ByteBuffer page, long number, long at, int length) throws IOException {
        if (length <= 0 || at > page.limit() || length > page.limit() - at) {
            throw file.corrupt("page " + number + " has a key that is out of bounds");
        }
        byte[] bytes = new byte[length];
        page.get((int) at, bytes);
        return bytes;
    }
}
