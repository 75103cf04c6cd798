package io.garboard.backend.lmdb;

import static io.garboard.backend.lmdb.DamagedException.unless;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Validates every reachable page of a data file. LMDB trusts its pages, so a bad pointer could make it read or write
 * anywhere in the process.
 *
 * <pre>
 * overflow page   0 page number u64, 10 flags u16, 12 number of pages u32, 16 the value
 * </pre>
 */
final class TreeCheck {

    private static final int PAGE_HEADER_BYTES = 16;
    private static final int OVERFLOW = 0x04;
    private static final int DEPTH_MAX = 32;

    /** The kind of values in a tree's leaves. */
    private enum Content {
        ROWS,
        TABLES,
        FREE_PAGES
    }

    private final PageFile file;
    private final long lastPage;
    private final BitSet claimed = new BitSet();

    TreeCheck(PageFile file, long lastPage) {
        this.file = file;
        this.lastPage = lastPage;
    }

    /** Checks the tree of free pages, the tree of tables, and every table. */
    void check(TreeRecord free, TreeRecord main) throws IOException, DamagedException {
        List<TreeRecord> tables = new ArrayList<>();
        checkTree(main, Content.TABLES, tables);
        for (TreeRecord table : List.copyOf(tables)) {
            checkTree(table, Content.ROWS, tables);
        }
        checkTree(free, Content.FREE_PAGES, tables);
    }

    private void checkTree(TreeRecord tree, Content content, List<TreeRecord> tables)
            throws IOException, DamagedException {
        boolean plain = content == Content.FREE_PAGES || tree.flags() == 0;
        unless(plain, tree.root(), "is the root of a tree with unexpected flags");
        if (!tree.isEmpty()) {
            unless(
                    tree.depth() > 0 && tree.depth() <= DEPTH_MAX,
                    tree.root(),
                    "is the root of a tree with an invalid depth");
            walk(tree.root(), tree.depth(), content, tables);
        }
    }

    /** Checks the subtree of height {@code levels} at a page, and adds its table records to {@code tables}. */
    private void walk(long number, int levels, Content content, List<TreeRecord> tables)
            throws IOException, DamagedException {
        claim(number);
        ByteBuffer page = readPage(number);
        Node[] nodes = PageNodes.of(page, number, levels == 1);
        if (levels == 1) {
            checkLeaf(nodes, number, content, tables);
            return;
        }
        unless(nodes.length > 1 || content == Content.FREE_PAGES, number, "is a branch page with only one child");
        // Copy the children's numbers first, because reading a child overwrites this page's buffer.
        for (long child : Arrays.stream(nodes).mapToLong(Node::child).toArray()) {
            walk(child, levels - 1, content, tables);
        }
    }

    /** Reads a page, and checks that it is within the file and that its header has the right page number. */
    private ByteBuffer readPage(long number) throws IOException, DamagedException {
        unless(number < file.pages(), number, "is not in the file, which ends before it: it has been cut off");
        ByteBuffer page = file.page(number);
        unless(page.getLong(0) == number, number, "has the wrong page number");
        return page;
    }

    /** Marks a page as seen. Each page may be referenced only once, by either a tree or the free list. */
    private void claim(long number) throws DamagedException {
        unless(number > 1 && number <= lastPage, number, "is referenced, but is outside the range of data pages");
        unless(!claimed.get((int) number), number, "is used twice");
        claimed.set((int) number);
    }

    private void checkLeaf(Node[] nodes, long number, Content content, List<TreeRecord> tables)
            throws IOException, DamagedException {
        List<long[]> bigValues = new ArrayList<>(0);
        for (Node node : nodes) {
            switch (node.flags()) {
                case 0 -> {
                    unless(content != Content.TABLES, number, "has an entry that is not a table");
                    if (content == Content.FREE_PAGES) {
                        checkFreePages(node.page(), node.valueAt(), node.valueBytes(), number);
                    }
                }
                case Node.BIG_VALUE -> bigValues.add(node.bigValue());
                case Node.SUBTREE -> {
                    boolean table = content == Content.TABLES && node.valueBytes() == TreeRecord.BYTES;
                    unless(table, number, "has a misplaced or malformed table record");
                    tables.add(TreeRecord.at(node.page(), node.valueAt()));
                }
                default -> throw new DamagedException("page " + number + " has an entry of an unknown kind");
            }
        }
        for (long[] value : bigValues) {
            checkBigValue(value[0], value[1], content);
        }
    }

    /**
     * Checks a value's overflow pages. There may be more than it needs, because a value that is shortened in the
     * transaction that wrote it keeps all its pages.
     */
    private void checkBigValue(long number, long valueBytes, Content content) throws IOException, DamagedException {
        unless(content != Content.TABLES, number, "is an overflow page, which the table directory cannot have");
        claim(number);
        ByteBuffer first = readPage(number);
        long pages = Integer.toUnsignedLong(first.getInt(12));
        boolean fits = PAGE_HEADER_BYTES + valueBytes <= pages * file.pageBytes() && valueBytes <= Integer.MAX_VALUE;
        unless(fits && first.getShort(10) == OVERFLOW, number, "is not the first overflow page of a value");
        unless(
                number + pages <= file.pages(),
                number,
                "has a value that extends past the end of the file, which has been cut off");
        for (long i = 1; i < pages; i++) {
            claim(number + i);
        }
        if (content == Content.FREE_PAGES) {
            ByteBuffer value = file.bytes(number * file.pageBytes() + PAGE_HEADER_BYTES, (int) valueBytes);
            checkFreePages(value, 0, valueBytes, number);
        }
    }

    /**
     * Checks a free list: a count, then descending page numbers, and possibly unused space. Free pages may lie beyond
     * the end of the file.
     */
    private void checkFreePages(ByteBuffer list, int offset, long listBytes, long number) throws DamagedException {
        long count = listBytes >= Long.BYTES ? list.getLong(offset) : -1;
        unless(count >= 0 && count < listBytes / Long.BYTES, number, "has a corrupt list of free pages");
        long previous = Long.MAX_VALUE;
        for (int i = 1; i <= count; i++) {
            long free = list.getLong(offset + i * Long.BYTES);
            unless(free < previous, number, "has a list of free pages that is out of order");
            claim(free);
            previous = free;
        }
    }
}
