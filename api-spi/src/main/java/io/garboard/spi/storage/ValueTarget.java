package io.garboard.spi.storage;

import java.nio.ByteBuffer;

/**
 * The destination to which {@link ReadView#get(Table, byte[], ValueTarget)} copies a value, without an intermediate
 * array. For each value, a backend calls whichever of the two methods suits it, on the reading thread.
 */
@FunctionalInterface
public interface ValueTarget {

    /**
     * Provides space for a value. The backend puts exactly {@code sizeBytes} bytes, advancing the buffer's position.
     *
     * @param sizeBytes the value's length, which may be 0
     * @return a heap or direct buffer with at least that many bytes remaining
     */
    ByteBuffer room(int sizeBytes);

    /**
     * Takes a value directly from the backend's memory, so that a target which needs only a part of it copies no more.
     *
     * @param memory holds the value at {@code offset}, whatever its position. The target only reads that range, and
     *     only during this call
     * @param sizeBytes the value's length, which may be 0
     */
    default void take(ByteBuffer memory, int offset, int sizeBytes) {
        ByteBuffer room = room(sizeBytes);
        int start = room.position();
        room.put(start, memory, offset, sizeBytes).position(start + sizeBytes);
    }
}
