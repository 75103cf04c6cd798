package io.garboard.backend.lmdb;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All rows of one table whose keys are too long for LMDB and share their first {@value RowKey#SHORT_BYTES_MAX} bytes.
 * Each change rewrites the whole bucket, which is acceptable because such keys are rare.
 *
 * <pre>
 * ascending by suffix:   u32 suffix length, u32 value length, suffix, value
 * </pre>
 */
final class Bucket {

    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    private final TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);

    /**
     * Decodes a bucket, or returns an empty one for null.
     *
     * @throws IllegalArgumentException if an entry is truncated or has an invalid length
     */
    static Bucket decode(byte @Nullable [] encoded) {
        Bucket bucket = new Bucket();
        if (encoded == null) {
            return bucket;
        }
        ByteBuffer in = ByteBuffer.wrap(encoded);
        try {
            while (in.hasRemaining()) {
                int suffixBytes = in.getInt();
                int valueBytes = in.getInt();
                bucket.rows.put(take(in, suffixBytes), take(in, valueBytes));
            }
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("a bucket of long keys is truncated", e);
        }
        return bucket;
    }

    private static byte[] take(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException("a bucket of long keys has an entry of " + length + " bytes");
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }

    /**
     * Serializes the bucket for {@link #decode}.
     *
     * @throws ArithmeticException if the result would have 2 GiB or more
     */
    byte[] encode() {
        int size = 0;
        for (Map.Entry<byte[], byte[]> row : rows.entrySet()) {
            size = Math.addExact(size, HEADER_BYTES + row.getKey().length);
            size = Math.addExact(size, row.getValue().length);
        }
        ByteBuffer out = ByteBuffer.allocate(size);
        rows.forEach((suffix, value) ->
                out.putInt(suffix.length).putInt(value.length).put(suffix).put(value));
        return out.array();
    }

    byte @Nullable [] get(byte[] suffix) {
        return rows.get(suffix);
    }

    void put(byte[] suffix, byte[] value) {
        rows.put(suffix, value);
    }

    /** Removes a row, and returns whether it existed. */
    boolean remove(byte[] suffix) {
        return rows.remove(suffix) != null;
    }

    boolean isEmpty() {
        return rows.isEmpty();
    }

    /** Returns the first row after {@code suffix} (null: the bucket's first row), or null if there is none. */
    Map.@Nullable Entry<byte[], byte[]> after(byte @Nullable [] suffix) {
        return suffix == null ? rows.firstEntry() : rows.higherEntry(suffix);
    }
}
