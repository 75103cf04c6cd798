package io.garboard.core.raft;

import java.util.List;

/**
 * Read access to the written part of the log. Called only on the thread of {@link RaftCore}.
 *
 * <p>Holds the entries from {@link #firstIndex} to {@link #lastIndex}, and the term of entry {@code firstIndex - 1},
 * which log matching needs. A failed read throws {@link java.io.UncheckedIOException}.
 */
public interface LogReader {

    /** Returns the index of the first entry, or {@code lastIndex() + 1} if there are no entries. */
    long firstIndex();

    /** Returns the index of the last entry, or {@code firstIndex() - 1} if there are none, which is 0 in a new log. */
    long lastIndex();

    /** Returns the entry's term. The index must be from {@code firstIndex() - 1} to {@code lastIndex()}. */
    long term(long index);

    /** Returns the entry's type. The index must be from {@code firstIndex()} to {@code lastIndex()}. */
    EntryType type(long index);

    /** Reads as many entries of the inclusive range as fit into {@code bytesMax} of data, but at least one. */
    List<Entry> entries(long from, long to, long bytesMax);
}
