package io.garboard.core.row;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Exposes the array that backs a {@code ByteString}, or a copy if no single array does. */
final class BackingArray extends ByteOutput {
    byte[] bytes = {};
    int offset;
    int length;

    static BackingArray of(ByteString content) {
        BackingArray array = new BackingArray();
        try {
            UnsafeByteOperations.unsafeWriteTo(content, array);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return array;
    }

    @Override
    public void write(byte value) {
        add(new byte[] {value}, 0, 1);
    }

    @Override
    public void write(byte[] value, int from, int size) {
        add(value, from, size);
    }

    @Override
    public void writeLazy(byte[] value, int from, int size) {
        add(value, from, size);
    }

    @Override
    public void write(ByteBuffer value) {
        byte[] copy = new byte[value.remaining()];
        value.get(copy);
        add(copy, 0, copy.length);
    }

    @Override
    public void writeLazy(ByteBuffer value) {
        write(value);
    }

    private void add(byte[] value, int from, int size) {
        if (length == 0) {
            bytes = value;
            offset = from;
        } else {
            byte[] joined = Arrays.copyOfRange(bytes, offset, offset + length + size);
            System.arraycopy(value, from, joined, length, size);
            bytes = joined;
            offset = 0;
        }
        length += size;
    }
}
