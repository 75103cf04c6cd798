package io.garboard.core.raft;

/** A position in the log, identified by the index and term of the entry before it. */
public record LogPosition(long index, long term) {

    /** The position before the first entry. */
    public static final LogPosition START = new LogPosition(0, 0);

    /** Returns whether a log ending here is less up to date than one ending at {@code other} (Raft paper, 5.4.1). */
    public boolean isBefore(LogPosition other) {
        return term != other.term ? term < other.term : index < other.index;
    }
}
