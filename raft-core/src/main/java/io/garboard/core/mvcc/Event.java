package io.garboard.core.mvcc;

import io.garboard.core.row.Revision;
import org.jspecify.annotations.Nullable;

/**
 * A change to one key, as delivered to watchers. Immutable and thread-safe. The arrays are shared with the store and
 * must not be modified.
 */
public final class Event {

    public enum Type {
        PUT,
        DELETE
    }

    private final Type type;
    private final byte[] key;
    private final byte[] row;
    private final @Nullable Revision previous;
    private final int previousBytes;

    /**
     * @param row the encoded {@code mvccpb.KeyValue}: the whole row for a put, only key and mod_revision for a delete
     * @param previous the revision of the key's previous row; null if the key did not exist, or that row is compacted
     */
    public Event(Type type, byte[] key, byte[] row, @Nullable Revision previous) {
        this(type, key, row, previous, 0);
    }

    public Event(Type type, byte[] key, byte[] row, @Nullable Revision previous, int previousBytes) {
        this.previousBytes = previousBytes;
        this.type = type;
        this.key = key;
        this.row = row;
        this.previous = previous;
    }

    /** Returns the estimated heap size of a DELETE event for the key. */
    static long deletionHeapBytes(byte[] key) {
        return 128L + key.length;
    }

    public Type type() {
        return type;
    }

    public byte[] key() {
        return key;
    }

    public byte[] row() {
        return row;
    }

    /** Returns the revision of the key's previous row, which may have been compacted; null if none is known. */
    public @Nullable Revision previous() {
        return previous;
    }

    /** The size of the previous row; 0 if there is none, or if this event was read from history. */
    public int previousBytes() {
        return previousBytes;
    }
}
