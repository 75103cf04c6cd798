package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a request covers: a single key, a half-open interval, or all keys from a start key on.
 *
 * <p>Immutable; do not modify the arrays. Ordered by start, then by end, with unbounded ranges and single keys last.
 */
public final class KeyRange implements Comparable<KeyRange> {

    static final KeyRange ALL = new KeyRange(new byte[0], null, false);

    private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[1]);

    private final byte[] from;
    /** The exclusive end; null for an unbounded range and for a single key. */
    private final byte @Nullable [] to;

    private final boolean single;

    private KeyRange(byte[] from, byte @Nullable [] to, boolean single) {
        this.from = from;
        this.to = to;
        this.single = single;
    }

    /** Creates a request's range. An empty {@code rangeEnd} means one key, and a single zero byte means no end. */
    public static KeyRange of(ByteString key, ByteString rangeEnd) {
        boolean open = rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
        return new KeyRange(
                key.toByteArray(), rangeEnd.isEmpty() || open ? null : rangeEnd.toByteArray(), rangeEnd.isEmpty());
    }

    /** Creates the range of a watch request, in which an empty key stands for the smallest key. */
    public static KeyRange ofWatch(ByteString key, ByteString rangeEnd) {
        return of(key.isEmpty() ? SMALLEST_KEY : key, rangeEnd);
    }

    /** Returns the range of keys that start with {@code prefix}, whose last byte must not be 0xff. */
    public static KeyRange ofPrefix(ByteString prefix) {
        if (prefix.isEmpty()) {
            return ALL;
        }
        byte[] end = prefix.toByteArray();
        end[end.length - 1]++;
        return new KeyRange(prefix.toByteArray(), end, false);
    }

    public static KeyRange single(byte[] key) {
        return new KeyRange(key, null, true);
    }

    public byte[] from() {
        return from;
    }

    /** Returns the exclusive end, or null if the range is unbounded. */
    public byte @Nullable [] to() {
        return single ? Arrays.copyOf(from, from.length + 1) : to;
    }

    public boolean isSingle() {
        return single;
    }

    public boolean isEmpty() {
        return to != null && Arrays.compareUnsigned(from, to) >= 0;
    }

    public boolean contains(byte[] key) {
        return single ? Arrays.equals(key, from) : Arrays.compareUnsigned(key, from) >= 0 && endsAfter(key);
    }

    /** Returns whether {@code key} is below the range's end. Not valid for a single-key range. */
    public boolean endsAfter(byte[] key) {
        return to == null || Arrays.compareUnsigned(key, to) < 0;
    }

    /** Compares two range ends. Null means unbounded, and sorts last. */
    @SuppressWarnings("ReferenceEquality") // compares references only if one is null
    public static int compareEnds(byte @Nullable [] a, byte @Nullable [] b) {
        if (a == null || b == null) {
            return a == b ? 0 : a == null ? 1 : -1;
        }
        return Arrays.compareUnsigned(a, b);
    }

    @Override
    public int compareTo(KeyRange other) {
        int byStart = Arrays.compareUnsigned(from, other.from);
        if (byStart != 0) {
            return byStart;
        }
        int byEnd = compareEnds(to, other.to);
        return byEnd != 0 ? byEnd : Boolean.compare(single, other.single);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeyRange range && compareTo(range) == 0;
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(from) * 31 + Arrays.hashCode(to);
    }
}
