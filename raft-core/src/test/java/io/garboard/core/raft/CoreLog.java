package io.garboard.core.raft;

import java.util.List;

/** The log as a core sees it, including entries that are not on disk yet. */
public record CoreLog(RaftCore core) implements LogReader {
    @Override
    public long firstIndex() {
        return core.log().firstIndex();
    }

    @Override
    public long lastIndex() {
        return core.lastIndex();
    }

    @Override
    public long term(long index) {
        return core.log().term(index);
    }

    @Override
    public EntryType type(long index) {
        return entries(index, index, 1).get(0).type();
    }

    @Override
    public List<Entry> entries(long from, long to, long bytesMax) {
        return core.log().entries(from, to, bytesMax);
    }
}
