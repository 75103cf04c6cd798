package com.example.garboard.memory;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * One table's rows, sorted by key. Immutable: {@link #put} and {@link #remove} return a new instance that shares all
 * but one path of nodes with the old one. Each instance is therefore a snapshot, and reading it needs no lock.
 *
 * <p>Implemented as an AVL tree: the heights of a node's two children differ by at most one.
 */
final class SortedRows {

    static final SortedRows EMPTY = new SortedRows(null);

    private final @Nullable Node root;

    private SortedRows(@Nullable Node root) {
        this.root = root;
    }

    /** Returns the value of {@code key}, or null. The array is shared, and must not be modified. */
    byte @Nullable [] get(byte[] key) {
        Node node = root;
        while (node != null) {
            int order = Arrays.compareUnsigned(key, node.key);
            if (order == 0) {
                return node.value;
            }
            node = order < 0 ? node.left : node.right;
        }
        return null;
    }

    /** Returns a new tree with {@code key} set to {@code value}. Retains both arrays without copying them. */
    SortedRows put(byte[] key, byte[] value) {
        return new SortedRows(put(root, key, value));
    }

    SortedRows remove(byte[] key) {
        return get(key) == null ? this : new SortedRows(remove(root, key));
    }

    /** Returns an iterator over the rows whose keys are at or after {@code from}. */
    Walk walk(byte[] from) {
        return new Walk(root, from);
    }

    private static Node put(@Nullable Node node, byte[] key, byte[] value) {
        if (node == null) {
            return new Node(null, key, value, null);
        }
        int order = Arrays.compareUnsigned(key, node.key);
        if (order == 0) {
            return new Node(node.left, key, value, node.right);
        }
        return order < 0
                ? balanced(put(node.left, key, value), node, node.right)
                : balanced(node.left, node, put(node.right, key, value));
    }

    private static @Nullable Node remove(@Nullable Node node, byte[] key) {
        if (node == null) {
            return null;
        }
        int order = Arrays.compareUnsigned(key, node.key);
        if (order < 0) {
            return balanced(remove(node.left, key), node, node.right);
        }
        if (order > 0) {
            return balanced(node.left, node, remove(node.right, key));
        }
        if (node.left == null || node.right == null) {
            return node.left == null ? node.right : node.left;
        }
        Node next = first(node.right);
        return balanced(node.left, next, remove(node.right, next.key));
    }

    private static Node first(Node node) {
        Node first = node;
        while (first.left != null) {
            first = first.left;
        }
        return first;
    }

    /** Joins {@code row} and two subtrees, whose heights differ by at most two, into a balanced tree. */
    private static Node balanced(@Nullable Node left, Node row, @Nullable Node right) {
        if (left != null && left.height > height(right) + 1) {
            return leaningLeft(left, row, right);
        }
        if (right != null && right.height > height(left) + 1) {
            return leaningRight(left, row, right);
        }
        return new Node(left, row.key, row.value, right);
    }

    private static Node leaningLeft(Node left, Node row, @Nullable Node right) {
        Node inner = left.right;
        if (inner == null || height(left.left) >= inner.height) {
            return left.between(left.left, row.between(inner, right));
        }
        return inner.between(left.between(left.left, inner.left), row.between(inner.right, right));
    }

    private static Node leaningRight(@Nullable Node left, Node row, Node right) {
        Node inner = right.left;
        if (inner == null || height(right.right) >= inner.height) {
            return right.between(row.between(left, inner), right.right);
        }
        return inner.between(row.between(left, inner.left), right.between(inner.right, right.right));
    }

    private static int height(@Nullable Node node) {
        return node == null ? 0 : node.height;
    }

    private static final class Node {

        final @Nullable Node left;
        final byte[] key;
        final byte[] value;
        final @Nullable Node right;
        final int height;

        Node(@Nullable Node left, byte[] key, byte[] value, @Nullable Node right) {
            this.left = left;
            this.key = key;
            this.value = value;
            this.right = right;
            this.height = 1 + Math.max(height(left), height(right));
        }

        /** Returns a copy of this node with the given children. */
        Node between(@Nullable Node newLeft, @Nullable Node newRight) {
            return new Node(newLeft, key, value, newRight);
        }
    }

    /** Iterates over rows in key order. Starts before the first row. */
    static final class Walk {

        /** The stack of nodes whose row and right subtree are not visited yet. The next node is on top. */
        private final Deque<Node> ahead = new ArrayDeque<>();

        private @Nullable Node current;

        private Walk(@Nullable Node root, byte[] from) {
            Node node = root;
            while (node != null) {
                if (Arrays.compareUnsigned(node.key, from) >= 0) {
                    ahead.push(node);
                    node = node.left;
                } else {
                    node = node.right;
                }
            }
        }

        boolean next() {
            current = ahead.poll();
            if (current == null) {
                return false;
            }
            for (Node node = current.right; node != null; node = node.left) {
                ahead.push(node);
            }
            return true;
        }

        /** Returns the current row's key. The array is shared, and must not be modified. */
        byte[] key() {
            return row().key;
        }

        /** Returns the current row's value. The array is shared, and must not be modified. */
        byte[] value() {
            return row().value;
        }

        private Node row() {
            if (current == null) {
                throw new IllegalStateException("not at a row");
            }
            return current;
        }
    }
}
