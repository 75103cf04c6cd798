package io.garboard.core.raft;

import java.util.Arrays;

/** One entry of the replicated log. Immutable, provided that callers do not modify the data array. */
public final class Entry {

    private final long index;
    private final long term;
    private final EntryType type;
    private final byte[] data;

    /** Creates an entry. {@code data} is not copied, and must not be modified afterwards. */
    public Entry(long index, long term, EntryType type, byte[] data) {
        this.index = index;
        this.term = term;
        this.type = type;
        this.data = data;
    }

    /** Returns the entry's position in the log. Indexes start at 1 and have no gaps. */
    public long index() {
        return index;
    }

    /** Returns the term of the leader that first appended the entry. */
    public long term() {
        return term;
    }

    public EntryType type() {
        return type;
    }

    /** Returns the payload, which the caller must not modify. */
    public byte[] data() {
        return data;
    }

    public int sizeBytes() {
        return data.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Entry that
                && index == that.index
                && term == that.term
                && type == that.type
                && Arrays.equals(data, that.data);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(index * 31 + term);
    }

    /** Describes the entry without its data, which may contain clients' values. */
    @Override
    public String toString() {
        return index + "@" + term + (type == EntryType.NORMAL ? "" : " " + type) + " " + data.length + "B";
    }
}
