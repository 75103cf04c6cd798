package io.garboard.core.raft;

/** The index and term of a log entry, which usually marks the end of a log or of a snapshot. */
public record LogPosition(long index, long term) {

    /** The position before the first entry. */
    public static final LogPosition START = new LogPosition(0, 0);

    /** Returns whether a log ending here is less up to date than one ending at {@code other} (Raft paper, 5.4.1). */
    public boolean isBefore(LogPosition other) {
        return term != other.term ? term < other.term : index < other.index;
    }
}
