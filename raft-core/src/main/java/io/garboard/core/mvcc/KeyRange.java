package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a request names: one key, or those from a key on and below another, or all from a key on.
 *
 * <p>Immutable; ordered by start, then by end, no end being last. The arrays must not be changed.
 */
public final class KeyRange implements Comparable<KeyRange> {

    /** Every key there is. */
    static final KeyRange ALL = new KeyRange(new byte[0], null, false);

    private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[1]);

    private final byte[] from;
    /** Null for a single key too. */
    private final byte @Nullable [] to;

    private final boolean single;

    private KeyRange(byte[] from, byte @Nullable [] to, boolean single) {
        this.from = from;
        this.to = to;
        this.single = single;
    }

    /**
     * The range of a request.
     *
     * @param rangeEnd empty for the one key, a single zero byte for all from {@code key} on
     */
    public static KeyRange of(ByteString key, ByteString rangeEnd) {
        boolean open = rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
        return new KeyRange(
                key.toByteArray(), rangeEnd.isEmpty() || open ? null : rangeEnd.toByteArray(), rangeEnd.isEmpty());
    }

    /** The same for a watch, where no key stands for the smallest one. */
    public static KeyRange ofWatch(ByteString key, ByteString rangeEnd) {
        return of(key.isEmpty() ? SMALLEST_KEY : key, rangeEnd);
    }

    /** The keys that begin with {@code prefix}, whose last byte is not 0xff. */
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

    /** The first key that is not in the range; null if there is no end. */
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

    /** For all but a single key. */
    public boolean endsAfter(byte[] key) {
        return to == null || Arrays.compareUnsigned(key, to) < 0;
    }

    /** Compares two ends, null being the greatest. */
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
