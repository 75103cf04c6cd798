package io.garboard.bolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Writes a bbolt database sequentially, in little memory. The first page holds the page count, so the caller puts the
 * same rows twice: into a writer that only {@link #measure measures}, and then into one that {@link #write writes}.
 *
 * <p>Buckets must come in name order and rows in key order, both as unsigned bytes. Leaves are written in that order,
 * each branch page after its children, and the bucket list last. No free list is written: no page is free, and bbolt
 * rebuilds the list on opening, as it always does in etcd.
 *
 * <p>Confined to one thread.
 */
public final class BoltWriter {

    /** The page size of etcd's own files on x86-64 Linux. */
    public static final int PAGE_BYTES = 4096;

    private static final long FIRST_PAGE = 2;
    private static final long NO_FREE_LIST = -1;
    /** The transaction id of the first meta page. The second meta page has the preceding id. */
    private static final long TRANSACTION = 2;

    /** Provides the buffers that the file's pages are written to, in file order. */
    @FunctionalInterface
    public interface Sink {

        /**
         * Returns a little-endian buffer with {@code sizeBytes} zero bytes at its position. The writer fills them
         * before the next call.
         */
        ByteBuffer room(int sizeBytes) throws IOException;
    }

    private static final Sink NOWHERE = PageBuilder::blank;

    private final Sink sink;
    private final long pagesExpected;
    private final boolean measures;
    private long nextPage = FIRST_PAGE;

    private final PageBuilder buckets = new PageBuilder(true);
    private String bucket = "";
    private final PageBuilder leaf = new PageBuilder(true);
    /** The unfinished branch page of each tree level, the lowest first. */
    private final List<PageBuilder> branches = new ArrayList<>();

    private byte[] lastKey = {};

    private BoltWriter(Sink sink, long pagesExpected, boolean measures) {
        this.sink = sink;
        this.pagesExpected = pagesExpected;
        this.measures = measures;
    }

    /** Returns a writer that only counts pages, for {@link #finish} to return. Values need not be filled in. */
    public static BoltWriter measure() {
        return new BoltWriter(NOWHERE, 0, true);
    }

    /** Returns a writer that writes to {@code sink}. It must get the same rows that were measured. */
    public static BoltWriter write(Sink sink, long pages) throws IOException {
        BoltWriter writer = new BoltWriter(sink, pages, false);
        for (long number = 0; number < FIRST_PAGE; number++) {
            putMeta(sink.room(PAGE_BYTES), number, pages);
        }
        return writer;
    }

    private static void putMeta(ByteBuffer room, long number, long pages) {
        int end = room.position() + PAGE_BYTES;
        ByteBuffer page = room.slice().order(room.order());
        page.putLong(number).putShort((short) Format.META);
        page.position(Format.PAGE_HEADER_BYTES);
        page.putInt(Format.MAGIC).putInt(Format.VERSION).putInt(PAGE_BYTES).putInt(0);
        page.putLong(pages - 1).putLong(0).putLong(NO_FREE_LIST).putLong(pages).putLong(TRANSACTION - number);
        page.putLong(Format.checksum(page));
        room.position(end);
    }

    /** Whether this writer only counts pages, so that the caller need not fill in values. */
    public boolean isMeasuring() {
        return measures;
    }

    /** Starts the bucket that receives the following rows. The list of all buckets must fit on one page. */
    public void beginBucket(String name) throws IOException {
        endBucket();
        if (name.compareTo(bucket) <= 0) {
            throw new IllegalArgumentException("bucket " + name + " after " + bucket);
        }
        bucket = name;
        lastKey = new byte[0];
    }

    /**
     * Adds a row. The caller must fill the remaining bytes of the returned buffer with the value before the next call.
     *
     * @throws IllegalArgumentException if the key is not greater than the previous key
     */
    public ByteBuffer put(byte[] key, int valueBytes) throws IOException {
        if (Arrays.compareUnsigned(key, lastKey) <= 0) {
            throw new IllegalArgumentException("a key in bucket " + bucket + " does not follow the one before it");
        }
        if (!leaf.accepts(key.length, valueBytes)) {
            endLeaf(false);
        }
        lastKey = key;
        return leaf.addRow(key, valueBytes, 0);
    }

    private void endLeaf(boolean isLast) throws IOException {
        byte[] firstKey = leaf.firstKey();
        addTo(0, firstKey, emit(leaf), isLast);
    }

    /**
     * Adds a child to a level's branch. The level's last child joins even a full branch, because bbolt panics when it
     * rebalances a page that is its branch's only child.
     */
    private void addTo(int level, byte[] key, long page, boolean isLast) throws IOException {
        if (level == branches.size()) {
            branches.add(new PageBuilder(false));
        }
        PageBuilder branch = branches.get(level);
        if (!isLast && !branch.accepts(key.length, 0)) {
            byte[] firstKey = branch.firstKey();
            addTo(level + 1, firstKey, emit(branch), false);
        }
        branch.addChild(key, page);
    }

    /** Gives a page its number and writes it. */
    private long emit(PageBuilder page) throws IOException {
        long number = nextPage;
        int pages = page.pages();
        nextPage += pages;
        if (!measures) {
            page.encode(sink.room(pages * PAGE_BYTES), number);
        }
        page.clear();
        return number;
    }

    private void endBucket() throws IOException {
        if (bucket.isEmpty()) {
            return;
        }
        byte[] name = bucket.getBytes(StandardCharsets.UTF_8);
        if (leaf.isEmpty()) {
            // An empty bucket is stored inline: its value contains an empty leaf page.
            buckets.addRow(name, Format.ROOT_BYTES + Format.PAGE_HEADER_BYTES, Format.BUCKET)
                    .put(PageBuilder.blank(Format.ROOT_BYTES + Format.PAGE_HEADER_BYTES)
                            .putShort(Format.ROOT_BYTES + Format.FLAGS_AT, (short) Format.LEAF));
            return;
        }
        endLeaf(true);
        buckets.addRow(name, Format.ROOT_BYTES, Format.BUCKET)
                .put(PageBuilder.blank(Format.ROOT_BYTES).putLong(0, finishBranches(0)));
        branches.clear();
    }

    /** Writes the unfinished branch pages from this level up, and returns the number of the root page. */
    private long finishBranches(int level) throws IOException {
        PageBuilder branch = branches.get(level);
        boolean isTop = level == branches.size() - 1;
        if (isTop && branch.count() == 1) {
            return branch.firstChild();
        }
        byte[] firstKey = branch.firstKey();
        long page = emit(branch);
        if (isTop) {
            return page;
        }
        addTo(level + 1, firstKey, page, true);
        return finishBranches(level + 1);
    }

    /**
     * Writes the remaining pages, and returns the total page count.
     *
     * @throws IllegalStateException if the count differs from the measured one
     */
    public long finish() throws IOException {
        endBucket();
        if (buckets.pages() > 1) {
            throw new IllegalStateException("too many buckets");
        }
        emit(buckets);
        if (!measures && nextPage != pagesExpected) {
            throw new IllegalStateException(
                    "the rows differ from those measured: " + nextPage + " pages instead of " + pagesExpected);
        }
        return nextPage;
    }
}
