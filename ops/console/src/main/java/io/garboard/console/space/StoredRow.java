package io.garboard.console.space;

import java.nio.ByteBuffer;

/**
 * Parses the key and version of an encoded {@code mvccpb.KeyValue} in place, without touching the value. One instance
 * is reused for many rows. Confined to one thread.
 */
final class StoredRow {

    private static final int KEY_TAG = 0x0a;
    private static final int CREATE_TAG = 0x10;
    private static final int MOD_TAG = 0x18;
    private static final int VERSION_TAG = 0x20;

    byte[] key = new byte[256];
    int keyLength;
    long version;
    int sizeBytes;

    private int at;

    /** Parses a row. Neither uses nor changes the buffer's position. */
    void read(ByteBuffer memory, int offset, int length) {
        int end = offset + length;
        at = offset;
        keyLength = 0;
        version = 0;
        sizeBytes = length;
        while (at < end) {
            switch (memory.get(at++)) {
                case KEY_TAG -> readKey(memory);
                case CREATE_TAG, MOD_TAG -> varint(memory);
                case VERSION_TAG -> {
                    version = varint(memory);
                    return;
                }
                default -> {
                    // The fields after the version are not needed.
                    return;
                }
            }
        }
    }

    private void readKey(ByteBuffer memory) {
        keyLength = (int) varint(memory);
        if (key.length < keyLength) {
            key = new byte[2 * keyLength];
        }
        memory.get(at, key, 0, keyLength);
        at += keyLength;
    }

    private long varint(ByteBuffer memory) {
        long number = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte next = memory.get(at++);
            number |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                break;
            }
        }
        return number;
    }
}
