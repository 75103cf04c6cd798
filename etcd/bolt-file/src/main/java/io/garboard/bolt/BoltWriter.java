package io.garboard.bolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Writes a database from its first byte to its last, in little memory. The first page says how many there are, so the same
 * rows are put twice: into a writer that only {@link #measure measures}, and then into one that {@link #write writes}.
 *
 * <p>Buckets come in the order of their names, and rows in that of their keys, both as unsigned bytes. Rows of a bucket lie
 * on leaves in that order, with the branches above them behind the last page that they lead to; the list of buckets is the
 * last page. There is no list of free pages: nothing is free, and bbolt finds that out by itself, as etcd has it do anyway.
 *
 * <p>Confined to one thread.
 */
public final class BoltWriter {

    /** The size that etcd's own files have on Linux. */
    public static final int PAGE_BYTES = 4096;

    private static final long FIRST_PAGE = 2;
    private static final long NO_FREE_LIST = -1;
    /** The first meta page has this one, the second that before it. */
    private static final long TRANSACTION = 2;

    /** Gives room for the file's pages, in order. */
    @FunctionalInterface
    public interface Sink {

        /**
         * Room for the next so many bytes, which are written before it is asked again, from the position of what it returns
         * on. They must be zeros, and it little-endian.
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
    /** Above the leaves, the lowest first. */
    private final List<PageBuilder> branches = new ArrayList<>();

    private byte[] lastKey = {};

    private BoltWriter(Sink sink, long pagesExpected, boolean measures) {
        this.sink = sink;
        this.pagesExpected = pagesExpected;
        this.measures = measures;
    }

    /**
     * A writer whose {@link #finish} tells how many pages the rows take. What is put into it need not have the values'
     * bytes.
     */
    public static BoltWriter measure() {
        return new BoltWriter(NOWHERE, 0, true);
    }

    /** A writer for the same rows once more. */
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

    /** Whether the bytes of values are of no use. */
    public boolean isMeasuring() {
        return measures;
    }

    /** The rows that are put next are this bucket's. There may be so many buckets as fit on one page. */
    public void beginBucket(String name) throws IOException {
        endBucket();
        if (name.compareTo(bucket) <= 0) {
            throw new IllegalArgumentException("bucket " + name + " after " + bucket);
        }
        bucket = name;
        lastKey = new byte[0];
    }

    /**
     * Adds a row, whose value is put into the buffer that is returned, from its position to its limit, before the next
     * call.
     *
     * @throws IllegalArgumentException if the key does not follow the last
     */
    public ByteBuffer put(byte[] key, int valueBytes) throws IOException {
        if (Arrays.compareUnsigned(key, lastKey) <= 0) {
            throw new IllegalArgumentException("a key in bucket " + bucket + " does not follow the one before it");
        }
        if (!leaf.takes(key.length, valueBytes)) {
            endLeaf();
        }
        lastKey = key;
        return leaf.addRow(key, valueBytes, 0);
    }

    private void endLeaf() throws IOException {
        byte[] firstKey = leaf.firstKey();
        addTo(0, firstKey, emit(leaf));
    }

    private void addTo(int level, byte[] key, long page) throws IOException {
        if (level == branches.size()) {
            branches.add(new PageBuilder(false));
        }
        PageBuilder branch = branches.get(level);
        if (!branch.takes(key.length, 0)) {
            byte[] firstKey = branch.firstKey();
            addTo(level + 1, firstKey, emit(branch));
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
            // A bucket without a row has its one page, which is empty, in its value.
            buckets.addRow(name, Format.ROOT_BYTES + Format.PAGE_HEADER_BYTES, Format.BUCKET)
                    .put(PageBuilder.blank(Format.ROOT_BYTES + Format.PAGE_HEADER_BYTES)
                            .putShort(Format.ROOT_BYTES + Format.FLAGS_AT, (short) Format.LEAF));
            return;
        }
        endLeaf();
        buckets.addRow(name, Format.ROOT_BYTES, Format.BUCKET)
                .put(PageBuilder.blank(Format.ROOT_BYTES).putLong(0, topOf(0)));
        branches.clear();
    }

    /** Writes the branches that are left, from this level up; returns the page that leads to all. */
    private long topOf(int level) throws IOException {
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
        addTo(level + 1, firstKey, page);
        return topOf(level + 1);
    }

    /**
     * Writes the end.
     *
     * @return how many pages there are
     * @throws IllegalStateException if that is not what was measured
     */
    public long finish() throws IOException {
        endBucket();
        if (buckets.pages() > 1) {
            throw new IllegalStateException("too many buckets");
        }
        emit(buckets);
        if (!measures && nextPage != pagesExpected) {
            throw new IllegalStateException(
                    "other rows than were measured: " + nextPage + " pages instead of " + pagesExpected);
        }
        return nextPage;
    }
}
