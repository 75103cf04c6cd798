package io.garboard.encryption.cipher;

import static io.garboard.encryption.cipher.ValueCipherException.Kind.FOREIGN_KEYRING;
import static io.garboard.encryption.cipher.ValueCipherException.Kind.NOT_ENCRYPTED;
import static io.garboard.encryption.cipher.ValueCipherException.Kind.TRUNCATED;
import static io.garboard.encryption.cipher.ValueCipherException.Kind.UNKNOWN_ALGORITHM;
import static io.garboard.encryption.cipher.ValueCipherException.Kind.UNKNOWN_EPOCH;
import static io.garboard.encryption.cipher.ValueCipherException.Kind.UNKNOWN_VERSION;

import io.garboard.encryption.cipher.CipherWorkspace.Range;
import io.garboard.encryption.keyring.Keyring;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A reusable view of an encrypted value and its etcd key, in the caller's arrays. Each {@link #set} points the view at
 * another value. Confined to one thread.
 *
 * <p>All numbers are big endian:
 *
 * <pre>
 *  offset  bytes
 *       0      4  magic: F5 'G' 'b' 'E'
 *       4      1  version: 1
 *       5      1  algorithm: the number of a {@link Keyring.Algorithm}
 *       6      4  epoch
 *      10     16  keyring id
 *      26     24  salt: random, shared by many values; their key is HKDF-Expand(seed, "garboard value v1" | salt, 32)
 *      50     12  nonce: random
 *      62      n  ciphertext, as long as the value
 *  62 + n     16  tag
 * </pre>
 *
 * <p>The authenticated data is bytes 0 to 25 followed by the etcd key.
 *
 * <p>F5 occurs in no UTF-8 text, and neither JSON nor Kubernetes' protobuf begins with it. A client may still write a
 * value with the magic number, which is then encrypted like any other. A plaintext stored before the keyring existed
 * cannot contain its random ID, so {@link ValueCipher#belongsTo} tells the two apart. See ADRs 0011 and 0035.
 */
final class EncryptedValue {

    static final int VERSION = 1;

    static final int VERSION_OFFSET = 4;
    static final int ALGORITHM_OFFSET = 5;
    static final int EPOCH_OFFSET = 6;
    static final int KEYRING_OFFSET = 10;
    static final int SALT_OFFSET = 26;
    static final int NONCE_OFFSET = 50;
    static final int CIPHERTEXT_OFFSET = 62;

    static final int SALT_BYTES = 24;
    static final int NONCE_BYTES = 12;
    static final int TAG_BYTES = 16;

    private static final int MAGIC = 0xF5476245;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle NATIVE_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

    /** The header's offset in a {@link DecryptedValueCache} entry. {@link #isEntryAt} documents the layout. */
    private static final int ENTRY_HEADER_AT = 8;

    private static final int ENTRY_TAG_AT = ENTRY_HEADER_AT + CIPHERTEXT_OFFSET;
    private static final int ENTRY_KEY_AT = ENTRY_TAG_AT + TAG_BYTES;
    private static final int ENTRY_START_BYTES = 256;

    private byte[] key = {};
    private int keyOffset;
    private int keyLength;
    private byte[] bytes = {};
    private int offset;
    private int length;

    /** A scratch buffer into which the identifying part of a cache entry is copied for comparison. */
    private byte[] entryStart = new byte[ENTRY_START_BYTES];

    static boolean hasMagic(byte[] bytes, int offset, int length) {
        return length >= Integer.BYTES && (int) INT.get(bytes, offset) == MAGIC;
    }

    static int epoch(byte[] bytes, int offset) {
        return (int) INT.get(bytes, offset + EPOCH_OFFSET);
    }

    static boolean namesKeyring(byte[] bytes, int offset, Keyring.Id id) {
        return (long) LONG.get(bytes, offset + KEYRING_OFFSET) == id.high()
                && (long) LONG.get(bytes, offset + KEYRING_OFFSET + Long.BYTES) == id.low();
    }

    /** Returns whether the header at {@code offset} equals {@code start} in all bytes before the salt. */
    static boolean hasHeaderPrefix(byte[] start, byte[] bytes, int offset) {
        return (long) LONG.get(start, 0) == (long) LONG.get(bytes, offset)
                && (long) LONG.get(start, 8) == (long) LONG.get(bytes, offset + 8)
                && (long) LONG.get(start, 16) == (long) LONG.get(bytes, offset + 16)
                && start[24] == bytes[offset + 24]
                && start[25] == bytes[offset + 25];
    }

    /** Writes the header fields that precede the salt. */
    static void writeHeaderPrefix(byte[] bytes, int offset, Keyring.Id id, Keyring.Epoch epoch) {
        INT.set(bytes, offset, MAGIC);
        bytes[offset + VERSION_OFFSET] = VERSION;
        bytes[offset + ALGORITHM_OFFSET] = (byte) epoch.algorithm().number();
        INT.set(bytes, offset + EPOCH_OFFSET, epoch.number());
        LONG.set(bytes, offset + KEYRING_OFFSET, id.high());
        LONG.set(bytes, offset + KEYRING_OFFSET + Long.BYTES, id.low());
    }

    /** Validates the value's header as far as is possible without a key, and returns the epoch that it names. */
    static Keyring.Epoch epochIn(Keyring keyring, byte[] bytes, int offset, int length) throws ValueCipherException {
        if (!hasMagic(bytes, offset, length)) {
            throw new ValueCipherException(NOT_ENCRYPTED, 0, "the value is not encrypted");
        }
        if (length > VERSION_OFFSET && bytes[offset + VERSION_OFFSET] != VERSION) {
            throw new ValueCipherException(
                    UNKNOWN_VERSION,
                    0,
                    "the encrypted value has format version " + Byte.toUnsignedInt(bytes[offset + VERSION_OFFSET])
                            + " (known: " + VERSION + "): a newer version of Garboard wrote it, or it is corrupt");
        }
        if (length < ValueCipher.OVERHEAD_BYTES) {
            throw new ValueCipherException(
                    TRUNCATED,
                    0,
                    "the encrypted value is truncated to " + length + " bytes (expected: at least "
                            + ValueCipher.OVERHEAD_BYTES + ")");
        }
        int number = epoch(bytes, offset);
        if (!namesKeyring(bytes, offset, keyring.id())) {
            throw new ValueCipherException(
                    FOREIGN_KEYRING,
                    number,
                    "the value was encrypted with epoch " + Integer.toUnsignedString(number) + " of keyring "
                            + Keyring.Id.read(bytes, offset + KEYRING_OFFSET)
                            + ", another cluster's; this cluster's keyring is "
                            + keyring.id());
        }
        Keyring.Epoch epoch = keyring.epoch(number)
                .orElseThrow(() -> new ValueCipherException(
                        UNKNOWN_EPOCH,
                        number,
                        "the value was encrypted with epoch " + Integer.toUnsignedString(number) + ", which keyring "
                                + keyring.id() + " of generation " + keyring.generation() + " does not have"));
        int algorithm = Byte.toUnsignedInt(bytes[offset + ALGORITHM_OFFSET]);
        if (algorithm != epoch.algorithm().number()) {
            throw new ValueCipherException(
                    UNKNOWN_ALGORITHM,
                    epoch,
                    "names algorithm " + algorithm + " (expected: "
                            + epoch.algorithm().number() + ")");
        }
        return epoch;
    }

    /** Points this view at another value. {@code newLength} must be at least {@link ValueCipher#OVERHEAD_BYTES}. */
    void set(byte[] newKey, int newKeyOffset, int newKeyLength, byte[] newBytes, int newOffset, int newLength) {
        key = newKey;
        keyOffset = newKeyOffset;
        keyLength = newKeyLength;
        bytes = newBytes;
        offset = newOffset;
        length = newLength;
    }

    byte[] bytes() {
        return bytes;
    }

    int offset() {
        return offset;
    }

    Range key() {
        return new Range(key, keyOffset, keyLength);
    }

    /** Returns the ciphertext, including the authentication tag. */
    Range ciphertext() {
        return new Range(bytes, offset + CIPHERTEXT_OFFSET, length - CIPHERTEXT_OFFSET);
    }

    /** Returns the first eight bytes of the nonce. They are random, so they serve as a hash. */
    long nonce() {
        return (long) NATIVE_LONG.get(bytes, offset + NONCE_OFFSET);
    }

    int plainLength() {
        return length - ValueCipher.OVERHEAD_BYTES;
    }

    /** Returns the size of this value's cache entry. */
    long entryBytes() {
        return (long) ENTRY_KEY_AT + keyLength + plainLength();
    }

    /** Returns the offset of the plaintext within this value's cache entry. */
    int plainAt() {
        return ENTRY_KEY_AT + keyLength;
    }

    /**
     * Returns whether the cache entry at offset {@code at} belongs to this value. {@code memory} must have at least
     * {@link #entryBytes} bytes from there on. The layout of an entry, in native byte order:
     *
     * <pre>
     *  offset  bytes
     *       0      8  the key's length k in the upper half, and the plaintext's length n in the lower
     *       8     62  the header
     *      70     16  the tag
     *      86      k  the key
     *  86 + k      n  the plaintext
     * </pre>
     *
     * <p>The fields before the plaintext identify the entry. Two ciphertexts with the same key, nonce and tag are
     * identical, unless a tag was forged.
     */
    boolean isEntryAt(ByteBuffer memory, int at) {
        byte[] found = entryStart;
        if (found.length < plainAt()) {
            found = new byte[plainAt()];
            entryStart = found;
        }
        // Copy to the heap in one call: comparing in direct memory takes three times as long.
        memory.get(at, found, 0, plainAt());
        return (long) NATIVE_LONG.get(found, 0) == lengths()
                && equal(bytes, offset, found, ENTRY_HEADER_AT, CIPHERTEXT_OFFSET)
                && equal(bytes, tagOffset(), found, ENTRY_TAG_AT, TAG_BYTES)
                && equal(key, keyOffset, found, ENTRY_KEY_AT, keyLength);
    }

    private long lengths() {
        return (long) keyLength << Integer.SIZE | plainLength();
    }

    /** Compares two short ranges. {@code Arrays.equals} is too large to be worth inlining for so few bytes. */
    private static boolean equal(byte[] one, int oneOffset, byte[] other, int otherOffset, int size) {
        int i = 0;
        for (; i <= size - Long.BYTES; i += Long.BYTES) {
            if ((long) NATIVE_LONG.get(one, oneOffset + i) != (long) NATIVE_LONG.get(other, otherOffset + i)) {
                return false;
            }
        }
        for (; i < size; i++) {
            if (one[oneOffset + i] != other[otherOffset + i]) {
                return false;
            }
        }
        return true;
    }

    /** Writes this value's cache entry, with the plaintext from {@code plain}. */
    void writeEntry(ByteBuffer memory, int at, byte[] plain, int plainOffset) {
        memory.putLong(at, lengths());
        memory.put(at + ENTRY_HEADER_AT, bytes, offset, CIPHERTEXT_OFFSET);
        memory.put(at + ENTRY_TAG_AT, bytes, tagOffset(), TAG_BYTES);
        memory.put(at + ENTRY_KEY_AT, key, keyOffset, keyLength);
        memory.put(at + plainAt(), plain, plainOffset, plainLength());
    }

    private int tagOffset() {
        return offset + length - TAG_BYTES;
    }
}
