package io.garboard.core.mvcc;

import io.garboard.core.mvcc.IndexNode.Branch;
import io.garboard.core.mvcc.IndexNode.Leaf;
import io.garboard.core.mvcc.IndexSnapshot.ChangeLog;
import io.garboard.core.mvcc.KeyEntry.RevisionList;
import io.garboard.core.row.KeyValueRow;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Maps each key to the revisions at which it changed. A copy-on-write B+tree of {@link KeyEntry}, ordered by unsigned
 * key bytes, whose branches carry the number of live keys below each child.
 *
 * <p>Written by the apply loop, or the thread that loads the store. Nodes are modified in place until {@link #publish}
 * freezes them. {@link #published}, {@link #compactedRevision} and {@link #heapBytes} are thread-safe.
 *
 * <p>Source: etcd's {@code server/storage/mvcc/index.go}.
 */
final class KeyIndex {

    /** A node with fewer slots is merged with a neighbour, if the result is at most three quarters full. */
    private static final int MERGE_THRESHOLD = IndexNode.CAPACITY / 4;

    private static final int MERGED_MAX = IndexNode.CAPACITY * 3 / 4;

    /** A safe bound on the tree's depth: with nodes a quarter full, even 2^40 keys need only ten levels. */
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
    private volatile long replacedCompactedRevision = -1;
    private volatile long publishedHeapBytes;

    KeyIndex() {
        this(ChangeLog.CHUNK_CHANGES);
    }

    /** @param chunkChanges the number of changes after which the {@link ChangeLog} starts a new chunk */
    KeyIndex(int chunkChanges) {
        this.chunkChanges = chunkChanges;
        log = new ChangeLog(0, chunkChanges);
        published = current(0);
    }

    // Thread-safe methods.

    /** Returns the latest snapshot that is visible to readers. */
    IndexSnapshot published() {
        return published;
    }

    /** Returns the oldest revision that readers may request; -1 before the first compaction. */
    long compactedRevision() {
        return compactedRevision;
    }

    /** Returns a revision above which every snapshot that was published before this call lists every change. */
    long forgottenRevision() {
        return Math.max(compactedRevision, replacedCompactedRevision);
    }

    /** An estimate of the heap that the published index takes. */
    long heapBytes() {
        return publishedHeapBytes;
    }

    // Call the methods below on the apply loop.

    @Nullable
    KeyEntry find(byte[] key) {
        return IndexNode.find(root, key);
    }

    /** Returns the number of keys that currently exist. */
    int live() {
        return live;
    }

    /** Returns the number of indexed keys, including deleted keys that are not compacted yet. */
    int entries() {
        return entries;
    }

    /** Returns the number of rows written since startup, plus those that startup had to read. */
    long changes() {
        return changes;
    }

    /** Records a put. {@code found} is the result of {@link #find}. A new entry retains the {@code key} array. */
    KeyEntry put(@Nullable KeyEntry found, byte[] key, long main, long sub, long leaseId) {
        changes++;
        if (found == null) {
            KeyEntry entry = new KeyEntry(key, main, sub, false);
            entry.markLive(main, 1, leaseId);
            insert(entry, false);
            log.add(main, entry, 1);
            return entry;
        }
        appendRevision(found, main, sub, false);
        if (found.isLive()) {
            found.markLive(found.createRevision(), found.version() + 1, leaseId);
        } else {
            found.markLive(main, 1, leaseId);
            changeLive(found.key(), 1);
            log.add(main, found, 1);
        }
        return found;
    }

    /** Records the deletion of a live key. */
    void delete(KeyEntry entry, long main, long sub) {
        changes++;
        appendRevision(entry, main, sub, true);
        entry.markDeleted();
        changeLive(entry.key(), -1);
        log.add(main, entry, -1);
    }

    private void appendRevision(KeyEntry entry, long main, long sub, boolean tombstone) {
        heapBytes -= entry.heapBytes();
        entry.append(main, sub, tombstone);
        heapBytes += entry.heapBytes();
    }

    /** Indexes a stored put while loading, unless the checkpoint included it. Call in revision order. */
    void load(byte[] key, long main, long sub, KeyValueRow put, int rowBytes) {
        changes++;
        KeyEntry entry = find(key);
        if (entry != null && entry.includes(main, sub)) {
            return;
        }
        if (entry == null) {
            entry = new KeyEntry(key, main, sub, false);
            entry.markLive(put.createRevision(), put.version(), put.leaseId());
            entry.rowBytes(rowBytes);
            insert(entry, false);
            return;
        }
        appendRevision(entry, main, sub, false);
        entry.rowBytes(rowBytes);
        boolean wasLive = entry.isLive();
        entry.markLive(put.createRevision(), put.version(), put.leaseId());
        // The empty rows of revision bumps share a key, which is never live.
        if (!wasLive && entry.isLive()) {
            changeLive(key, 1);
        }
    }

    /** Indexes a stored deletion while loading, unless the checkpoint included it. Call in revision order. */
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
            entry.markDeleted();
            changeLive(key, -1);
        }
    }

    /** Adds a complete entry whose key is greater than all others. */
    void append(KeyEntry entry) {
        insert(entry, true);
    }

    /** Like {@link #heapBytes}, but with the changes that are not published yet. */
    long unpublishedHeapBytes() {
        return heapBytes;
    }

    /** Finishes loading: publishes the index at {@code revision}, and starts the change log there. */
    void finishLoading(long revision, long compacted) {
        log = new ChangeLog(revision, chunkChanges);
        publish(revision);
        compactedRevision = compacted;
    }

    /** Takes over and publishes the contents of {@code other}, which must not be modified afterwards. */
    void replace(KeyIndex other) {
        edit = new Object();
        root = other.root;
        live = other.live;
        entries = other.entries;
        changes = other.changes;
        heapBytes = other.heapBytes;
        publishedHeapBytes = heapBytes;
        log = other.log;
        replacedCompactedRevision = other.compactedRevision;
        // Publish the snapshot first, so that it is never older than the compacted revision.
        published = other.published;
        compactedRevision = other.compactedRevision;
    }

    /**
     * Drops the revisions of one key that a compaction at {@code revision} makes obsolete: all before its state at that
     * revision, and that state too if it is an earlier deletion. Does nothing if the entry has already been removed, so
     * a new entry for a recreated key is unaffected.
     */
    void compact(KeyEntry entry, long revision) {
        long[] list = entry.revisions();
        int firstKept = RevisionList.obsoleteAt(list, revision);
        if (firstKept == 0) {
            return;
        }
        heapBytes -= entry.heapBytes();
        entry.dropBefore(firstKept);
        if (firstKept == RevisionList.count(list)) {
            remove(entry.key());
        } else {
            heapBytes += entry.heapBytes();
        }
    }

    /**
     * Forbids reads below {@code revision}. The published snapshot must be at that revision or later, so that a reader
     * that finds its own snapshot compacted can retry on a newer one.
     */
    void compacted(long revision) {
        compactedRevision = revision;
        log.compacted(revision);
    }

    /** Returns a view that includes unpublished changes. Valid only on the apply loop, until its next write. */
    IndexSnapshot current(long revision) {
        return new IndexSnapshot(root, live, log, revision);
    }

    /** Makes the current state visible to readers and freezes its nodes, so that later changes copy them. */
    IndexSnapshot publish(long revision) {
        edit = new Object();
        IndexSnapshot snapshot = current(revision);
        log.published(snapshot);
        published = snapshot;
        publishedHeapBytes = heapBytes;
        return snapshot;
    }

    /** Adds a new key. If {@code last} is set, the key is greater than all others and no search is needed. */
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
        // Split unevenly at a node's end, so that ascending inserts leave nodes nearly full instead of half full.
        boolean atEnd = left.slotOf(key) >= left.size - 1;
        int at = atEnd ? IndexNode.CAPACITY * 7 / 8 : IndexNode.CAPACITY / 2;
        byte[] separator = left.keys[at];
        IndexNode right = left.splitAt(at);
        parent.live[slot] = left.countLive();
        parent.insert(slot + 1, right, separator, right.countLive());
    }

    /** Adjusts the live key counts after an indexed key was recreated ({@code +1}) or deleted ({@code -1}). */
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

    /** Removes a key from the tree. The key must be present and marked as deleted. */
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

    /** Removes an empty child, or merges a small one with a neighbour. Returns whether the parent lost a child. */
    private boolean mergeChild(Branch parent, int slot) {
        IndexNode child = parent.children[slot];
        if (child.size == 0 && parent.size > 1) {
            parent.remove(slot);
            return true;
        }
        if (child.size >= MERGE_THRESHOLD) {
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
