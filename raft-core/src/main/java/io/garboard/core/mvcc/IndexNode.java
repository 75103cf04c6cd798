package io.garboard.core.mvcc;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A node of the key index's copy-on-write B+tree. Slots are sorted by key, and are null from {@code size} on.
 *
 * <p>Only the edit (batch of changes) that created a node may modify it. Once that edit's root is published, the node
 * is immutable and later edits copy it. A reader that holds a root therefore sees a tree that never changes.
 */
abstract sealed class IndexNode {

    /** The maximum number of keys in a leaf, or of children in a branch. */
    static final int CAPACITY = 64;

    /** The token of the batch of changes that may modify this node in place; compared by identity. */
    final Object edit;

    int size;
    byte[][] keys;

    IndexNode(Object edit, int size, byte[][] keys) {
        this.edit = edit;
        this.size = size;
        this.keys = keys;
    }

    static @Nullable KeyEntry find(IndexNode root, byte[] key) {
        IndexNode node = root;
        while (node instanceof Branch branch) {
            node = branch.children[branch.slotOf(key)];
        }
        Leaf leaf = (Leaf) node;
        int slot = leaf.slotOf(key);
        return slot < leaf.size && Arrays.equals(leaf.keys[slot], key) ? leaf.entries[slot] : null;
    }

    /** The slot where {@code key} is, or would be. */
    abstract int slotOf(byte[] key);

    /** Returns the number of currently live keys in this subtree. Call on the apply loop. */
    abstract int countLive();

    /** Returns this node if {@code newEdit} owns it, or else a copy that {@code newEdit} owns. */
    abstract IndexNode editable(Object newEdit);

    /** Moves the slots from {@code from} on to a new node with the same {@link #edit}, and returns that node. */
    abstract IndexNode splitAt(int from);

    /** Appends the slots of the right neighbour, whose keys start at {@code separator}. */
    abstract void append(IndexNode right, byte[] separator);

    abstract void remove(int slot);

    /** A leaf node. It stores the keys beside their entries, which saves a dereference in each search step. */
    static final class Leaf extends IndexNode {

        KeyEntry[] entries;

        Leaf(Object edit) {
            this(edit, new KeyEntry[CAPACITY], new byte[CAPACITY][], 0);
        }

        private Leaf(Object edit, KeyEntry[] entries, byte[][] keys, int size) {
            super(edit, size, keys);
            this.entries = entries;
        }

        /** The first slot whose key is not below {@code key}; {@code size} if there is none. */
        @Override
        int slotOf(byte[] key) {
            int low = 0;
            int high = size;
            while (low < high) {
                int middle = (low + high) >>> 1;
                if (Arrays.compareUnsigned(keys[middle], key) < 0) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }

        void insert(int slot, KeyEntry entry) {
            ensureCapacity(size + 1);
            System.arraycopy(entries, slot, entries, slot + 1, size - slot);
            System.arraycopy(keys, slot, keys, slot + 1, size - slot);
            entries[slot] = entry;
            keys[slot] = entry.key();
            size++;
        }

        /** Grows the arrays on demand. A copied leaf has no spare capacity, since most copies never get an insert. */
        private void ensureCapacity(int needed) {
            if (needed > entries.length) {
                int capacity = Math.min(CAPACITY, needed + (needed >> 1));
                entries = Arrays.copyOf(entries, capacity);
                keys = Arrays.copyOf(keys, capacity);
            }
        }

        @Override
        void remove(int slot) {
            int moved = size - slot - 1;
            System.arraycopy(entries, slot + 1, entries, slot, moved);
            System.arraycopy(keys, slot + 1, keys, slot, moved);
            clear(size - 1);
        }

        private void clear(int newSize) {
            Arrays.fill(entries, newSize, size, null);
            Arrays.fill(keys, newSize, size, null);
            size = newSize;
        }

        @Override
        int countLive() {
            int live = 0;
            for (int i = 0; i < size; i++) {
                live += entries[i].isLive() ? 1 : 0;
            }
            return live;
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // an edit is a token with nothing but its identity
        IndexNode editable(Object newEdit) {
            return edit == newEdit
                    ? this
                    : new Leaf(newEdit, Arrays.copyOf(entries, size), Arrays.copyOf(keys, size), size);
        }

        @Override
        IndexNode splitAt(int from) {
            Leaf right = new Leaf(
                    edit, Arrays.copyOfRange(entries, from, size), Arrays.copyOfRange(keys, from, size), size - from);
            clear(from);
            return right;
        }

        @Override
        void append(IndexNode right, byte[] separator) {
            Leaf other = (Leaf) right;
            ensureCapacity(size + other.size);
            System.arraycopy(other.entries, 0, entries, size, other.size);
            System.arraycopy(other.keys, 0, keys, size, other.size);
            size += other.size;
        }
    }

    /**
     * An inner node: children in order, the key at which each begins, and how many live keys each holds. {@code keys[0]} is
     * not used: the first child takes everything below {@code keys[1]}.
     */
    static final class Branch extends IndexNode {

        final IndexNode[] children;
        final int[] live;

        Branch(Object edit) {
            super(edit, 0, new byte[CAPACITY][]);
            children = new IndexNode[CAPACITY];
            live = new int[CAPACITY];
        }

        private Branch(Object edit, Branch other) {
            super(edit, other.size, other.keys.clone());
            children = other.children.clone();
            live = other.live.clone();
        }

        /** The slot of the child that {@code key} belongs to. */
        @Override
        int slotOf(byte[] key) {
            int low = 0;
            int high = size - 1;
            while (low < high) {
                int middle = (low + high + 1) >>> 1;
                if (Arrays.compareUnsigned(keys[middle], key) <= 0) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            return low;
        }

        void insert(int slot, IndexNode child, byte[] key, int liveKeys) {
            System.arraycopy(children, slot, children, slot + 1, size - slot);
            System.arraycopy(keys, slot, keys, slot + 1, size - slot);
            System.arraycopy(live, slot, live, slot + 1, size - slot);
            children[slot] = child;
            keys[slot] = key;
            live[slot] = liveKeys;
            size++;
        }

        @Override
        void remove(int slot) {
            int moved = size - slot - 1;
            System.arraycopy(children, slot + 1, children, slot, moved);
            System.arraycopy(keys, slot + 1, keys, slot, moved);
            System.arraycopy(live, slot + 1, live, slot, moved);
            clear(size - 1);
        }

        private void clear(int newSize) {
            Arrays.fill(children, newSize, size, null);
            Arrays.fill(keys, newSize, size, null);
            size = newSize;
        }

        @Override
        int countLive() {
            int sum = 0;
            for (int i = 0; i < size; i++) {
                sum += live[i];
            }
            return sum;
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // an edit is a token with nothing but its identity
        IndexNode editable(Object newEdit) {
            return edit == newEdit ? this : new Branch(newEdit, this);
        }

        @Override
        IndexNode splitAt(int from) {
            Branch right = new Branch(edit);
            right.size = size - from;
            System.arraycopy(children, from, right.children, 0, right.size);
            System.arraycopy(keys, from, right.keys, 0, right.size);
            System.arraycopy(live, from, right.live, 0, right.size);
            clear(from);
            return right;
        }

        @Override
        void append(IndexNode right, byte[] separator) {
            Branch other = (Branch) right;
            System.arraycopy(other.children, 0, children, size, other.size);
            System.arraycopy(other.keys, 0, keys, size, other.size);
            System.arraycopy(other.live, 0, live, size, other.size);
            keys[size] = separator;
            size += other.size;
        }
    }
}
