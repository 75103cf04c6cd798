package io.garboard.tck.storage;

import io.garboard.spi.storage.ValueTarget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Collects the values that a backend delivers through either method of {@link ValueTarget}. */
final class TakenValues implements ValueTarget {

    private final List<ByteBuffer> buffers = new ArrayList<>();

    @Override
    public ByteBuffer room(int sizeBytes) {
        ByteBuffer room = ByteBuffer.allocate(sizeBytes);
        buffers.add(room);
        return room;
    }

    @Override
    public void take(ByteBuffer memory, int offset, int sizeBytes) {
        buffers.add(
                ByteBuffer.allocate(sizeBytes).put(0, memory, offset, sizeBytes).position(sizeBytes));
    }

    /** Returns the collected values in order, each limited to the bytes that the backend actually wrote. */
    List<Bytes> values() {
        return buffers.stream().map(TakenValues::bytes).toList();
    }

    private static Bytes bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.position()];
        buffer.get(0, bytes);
        return Bytes.of(bytes);
    }
}
