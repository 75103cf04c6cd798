package io.garboard.backend.lmdb;

import java.util.Arrays;

/**
 * Encodes a key of any length as an LMDB key, which must have 1 to 511 bytes.
 *
 * <pre>
 * up to 510 bytes   key, 00                 value: the value
 * longer            first 510 bytes, 01     value: a {@link Bucket} of every such key, without its first 510 bytes
 * </pre>
 *
 * <p>The encoding preserves order. A short key still sorts before the keys that it is a prefix of, because 00 is the
 * lowest byte, and a bucket directly follows the row whose key is its prefix.
 */
final class RowKey {

    /** The longest key that is stored directly. Longer keys share a {@link Bucket} with a prefix of this length. */
    static final int SHORT_BYTES_MAX = 510;

    static final byte ROW = 0;
    static final byte BUCKET = 1;

    private RowKey() {}

    static boolean isLong(byte[] key) {
        return key.length > SHORT_BYTES_MAX;
    }

    /** Sets {@code target} to the LMDB key of the row or bucket that stores {@code key}. */
    static void encode(byte[] key, NativeBytes target) {
        if (isLong(key)) {
            target.set(key, SHORT_BYTES_MAX, BUCKET);
        } else {
            target.set(key, key.length, ROW);
        }
    }

    /** Returns the part of a long key that is stored inside its bucket. */
    static byte[] suffix(byte[] key) {
        return Arrays.copyOfRange(key, SHORT_BYTES_MAX, key.length);
    }

    static boolean isBucket(NativeBytes encoded) {
        return encoded.lastByte() == BUCKET;
    }

    /** Strips the marker byte from an LMDB key, which yields a row's key or a bucket's prefix. */
    static byte[] decode(NativeBytes encoded) {
        return encoded.copy(encoded.sizeBytes() - 1);
    }

    static byte[] join(byte[] prefix, byte[] suffix) {
        byte[] key = Arrays.copyOf(prefix, prefix.length + suffix.length);
        System.arraycopy(suffix, 0, key, prefix.length, suffix.length);
        return key;
    }
}
