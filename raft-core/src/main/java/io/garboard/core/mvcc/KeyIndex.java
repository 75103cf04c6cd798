package io.garboard.core.mvcc;

import io.garboard.core.mvcc.IndexNode.Branch;
import io.garboard.core.mvcc.IndexNode.Leaf;
import io.garboard.core.mvcc.IndexSnapshot.ChangeLog;
import io.garboard.core.mvcc.KeyEntry.RevisionList;
import io.garboard.core.row.KeyValueRow;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The key index: which keys there are, and at which revisions each changed. A persistent B+tree of {@link KeyEntry},
 * ordered by unsigned key bytes, whose branches carry the number of live keys below each child.
 *
 * <p>Written by the apply loop, or the thread that loads the store. Within one edit nodes are changed in place;
 * {@link #publish} ends the edit. Any thread may ask for what is {@link #published} and for {@link #compactedRevision}.
 *
 * <p>Source: etcd's {@code server/storage/mvcc/index.go}.
 */
final class KeyIndex {

    /** Below this a node is merged with a neighbour, if the two fill at most three quarters of one. */
    private static final int SMALL = IndexNode.CAPACITY / 4;

    private static final int MERGED_MAX = IndexNode.CAPACITY * 3 / 4;

    /** 64-way nodes at least a quarter full: 2^40 keys are less than ten levels. */
    private static final int DEPTH_MAX = 16;

    private final Branch[] path = new Branch[DEPTH_MAX];
    private final int[] slots = new int[DEPTH_MAX];
    private final int chunkChanges;

    private Object edit = new Object();
    private IndexNode root = new Leaf(edit);
    private int live;
    private int entries;
    private long changes;
    private long heapBytes;
    private ChangeLog log;

    private volatile IndexSnapshot published;
    private volatile long compactedRevision = -1;
    private volatile long publishedHeapBytes;

    KeyIndex() {
        this(ChangeLog.CHUNK_CHANGES);
    }

    /** An index that closes a chunk of its change log after so many changes. */
    KeyIndex(int chunkChanges) {
        this.chunkChanges = chunkChanges;
        log = new ChangeLog(0, chunkChanges);
        published = current(0);
    }

    // ---- any thread ----

    /** What readers see. */
    IndexSnapshot published() {
        return published;
    }

    /** The revision below which readers find nothing; -1 before the first compaction. */
    long compactedRevision() {
        return compactedRevision;
    }

    /** An estimate of the heap that the published index takes. */
    long heapBytes() {
        return publishedHeapBytes;
    }

    // ---- apply loop ----

    @Nullable
    KeyEntry find(byte[] key) {
        return IndexNode.find(root, key);
    }

    /** Keys alive now. */
    int live() {
        return live;
    }

    /** Keys alive, or deleted and not compacted yet. */
    int entries() {
        return entries;
    }

    /** Rows written since startup, and rows that startup had to read. */
    long changes() {
        return changes;
    }

    /**
     * Notes a put.
     *
     * @param found what {@link #find} says of the key
     * @param key kept if it is new
     */
    KeyEntry put(@Nullable KeyEntry found, byte[] key, long main, long sub, long leaseId) {
        changes++;
        if (found == null) {
            KeyEntry entry = new KeyEntry(key, main, sub, false);
            entry.live(main, 1, leaseId);
            insert(entry, false);
            log.add(main, entry, 1);
            return entry;
        }
        appendRevision(found, main, sub, false);
        if (found.isLive()) {
            found.live(found.createRevision(), found.version() + 1, leaseId);
        } else {
            found.live(main, 1, leaseId);
            changeLive(found.key(), 1);
            log.add(main, found, 1);
        }
        return found;
    }

    /** Notes the deletion of a live key. */
    void delete(KeyEntry entry, long main, long sub) {
        changes++;
        appendRevision(entry, main, sub, true);
        entry.dead();
        changeLive(entry.key(), -1);
        log.add(main, entry, -1);
    }

    private void appendRevision(KeyEntry entry, long main, long sub, boolean tombstone) {
        heapBytes -= entry.heapBytes();
        entry.append(main, sub, tombstone);
        heapBytes += entry.heapBytes();
    }

    /** Adds what a row of the store says, while it is being loaded in the order of the revisions; unless a checkpoint had it. */
    void load(byte[] key, long main, long sub, KeyValueRow put, int rowBytes) {
        changes++;
        KeyEntry entry = find(key);
        if (entry != null && entry.includes(main, sub)) {
            return;
        }
        if (entry == null) {
            entry = new KeyEntry(key, main, sub, false);
            entry.live(put.createRevision(), put.version(), put.leaseId());
            entry.rowBytes(rowBytes);
            insert(entry, false);
            return;
        }
        appendRevision(entry, main, sub, false);
        entry.rowBytes(rowBytes);
        boolean wasLive = entry.isLive();
        entry.live(put.createRevision(), put.version(), put.leaseId());
        if (!wasLive) {
            changeLive(key, 1);
        }
    }

    /** The same for the row of a deletion. */
    void loadTombstone(byte[] key, long main, long sub) {
        changes++;
        KeyEntry entry = find(key);
        if (entry != null && entry.includes(main, sub)) {
            return;
        }
        if (entry == null) {
            insert(new KeyEntry(key, main, sub, true), false);
            return;
        }
        appendRevision(entry, main, sub, true);
        if (entry.isLive()) {
            entry.dead();
            changeLive(key, -1);
        }
    }

    /** Adds a key that comes after all others, with everything that is known of it. */
    void append(KeyEntry entry) {
        insert(entry, true);
    }

    /** Ends loading: changes are counted from {@code revision} on, which readers see now. */
    void loaded(long revision, long compacted) {
        log = new ChangeLog(revision, chunkChanges);
        publish(revision);
        compactedRevision = compacted;
    }

    /** Becomes the other one, which is not changed any more, for readers too. */
    void replace(KeyIndex other) {
        edit = new Object();
        root = other.root;
        live = other.live;
        entries = other.entries;
        changes = other.changes;
        heapBytes = other.heapBytes;
        publishedHeapBytes = heapBytes;
        log = other.log;
        // In this order: what is published is never behind the compacted revision.
        published = other.published;
        compactedRevision = other.compactedRevision;
    }

    /**
     * Drops what a compaction at {@code revision} takes of one key: everything before its state at that revision, and
     * that too if it is a deletion before that revision. Does nothing to an entry that the index has dropped already, so
     * that a key which has come back since, as another entry, is not touched.
     */
    void compact(KeyEntry entry, long revision) {
        long[] list = entry.revisions();
        int kept = RevisionList.obsoleteAt(list, revision);
        if (kept == 0) {
            return;
        }
        heapBytes -= entry.heapBytes();
        entry.dropBefore(kept);
        if (kept == RevisionList.count(list)) {
            remove(entry.key());
        } else {
            heapBytes += entry.heapBytes();
        }
    }

    /**
     * Readers may not go below {@code revision} any more. What is published is at this revision or beyond: a reader that is
     * told "compacted" finds a newer state there.
     */
    void compacted(long revision) {
        compactedRevision = revision;
        log.compacted(revision);
    }

    /** The index as of now, for the apply loop's own reading until it writes again. */
    IndexSnapshot current(long revision) {
        return new IndexSnapshot(root, live, log, revision);
    }

    /** Ends the edit: readers see the index as of now, and no node that is in it will ever change. */
    IndexSnapshot publish(long revision) {
        edit = new Object();
        IndexSnapshot snapshot = current(revision);
        log.published(snapshot);
        published = snapshot;
        publishedHeapBytes = heapBytes;
        return snapshot;
    }

    // ---- the tree ----

    /**
     * Adds a key that is not there yet.
     *
     * @param last whether it comes after all others, so that its place need not be looked for
     */
    private void insert(KeyEntry entry, boolean last) {
        byte[] key = entry.key();
        int delta = entry.isLive() ? 1 : 0;
        IndexNode node = editableRoot();
        if (node.size == IndexNode.CAPACITY) {
            node = growRoot(node, key);
        }
        // Full nodes are split on the way down, so that their parent always has room for the new half.
        while (node instanceof Branch branch) {
            int slot = last ? branch.size - 1 : branch.slotOf(key);
            IndexNode child = editableChild(branch, slot);
            if (child.size == IndexNode.CAPACITY) {
                splitChild(branch, slot, key);
                slot = branch.slotOf(key);
                child = branch.children[slot];
            }
            branch.live[slot] += delta;
            node = child;
        }
        Leaf leaf = (Leaf) node;
        leaf.insert(last ? leaf.size : leaf.slotOf(key), entry);
        live += delta;
        entries++;
        heapBytes += entry.heapBytes();
    }

    private IndexNode growRoot(IndexNode full, byte[] key) {
        Branch grown = new Branch(edit);
        grown.insert(0, full, key, live);
        splitChild(grown, 0, key);
        root = grown;
        return grown;
    }

    private static void splitChild(Branch parent, int slot, byte[] key) {
        IndexNode left = parent.children[slot];
        // Keys that come in ascending order leave nodes behind that are nearly full, not half full.
        boolean atEnd = left.slotOf(key) >= left.size - 1;
        int at = atEnd ? IndexNode.CAPACITY * 7 / 8 : IndexNode.CAPACITY / 2;
        byte[] separator = left.keys[at];
        IndexNode right = left.splitAt(at);
        parent.live[slot] = left.countLive();
        parent.insert(slot + 1, right, separator, right.countLive());
    }

    /** A key that is in the tree has come to life ({@code +1}) or died ({@code -1}). */
    private void changeLive(byte[] key, int delta) {
        live += delta;
        IndexNode node = root;
        if (node instanceof Branch) {
            node = editableRoot();
        }
        while (node instanceof Branch branch) {
            int slot = branch.slotOf(key);
            branch.live[slot] += delta;
            node = branch.children[slot] instanceof Branch ? editableChild(branch, slot) : branch.children[slot];
        }
    }

    /** Takes out a key that is in the tree and dead. */
    private void remove(byte[] key) {
        int depth = 0;
        IndexNode node = editableRoot();
        while (node instanceof Branch branch) {
            int slot = branch.slotOf(key);
            path[depth] = branch;
            slots[depth++] = slot;
            node = editableChild(branch, slot);
        }
        node.remove(node.slotOf(key));
        entries--;
        int level = depth - 1;
        while (level >= 0 && mergeChild(path[level], slots[level])) {
            level--;
        }
        Arrays.fill(path, 0, depth, null);
        while (root instanceof Branch branch && branch.size == 1) {
            root = branch.children[0];
        }
    }

    /**
     * Takes an empty child out, or merges a small one with a neighbour.
     *
     * @return whether the parent lost a child, so that it may have become small itself
     */
    private boolean mergeChild(Branch parent, int slot) {
        IndexNode child = parent.children[slot];
        if (child.size == 0 && parent.size > 1) {
            parent.remove(slot);
            return true;
        }
        if (child.size >= SMALL) {
            return false;
        }
        if (slot + 1 < parent.size && child.size + parent.children[slot + 1].size <= MERGED_MAX) {
            mergeWithRight(parent, slot);
            return true;
        }
        if (slot > 0 && child.size + parent.children[slot - 1].size <= MERGED_MAX) {
            mergeWithRight(parent, slot - 1);
            return true;
        }
        return false;
    }

    private void mergeWithRight(Branch parent, int slot) {
        IndexNode left = editableChild(parent, slot);
        left.append(parent.children[slot + 1], parent.keys[slot + 1]);
        parent.live[slot] += parent.live[slot + 1];
        parent.remove(slot + 1);
    }

    private IndexNode editableRoot() {
        root = root.editable(edit);
        return root;
    }

    private IndexNode editableChild(Branch parent, int slot) {
        IndexNode child = parent.children[slot].editable(edit);
        parent.children[slot] = child;
        return child;
    }
}
