package io.garboard.core.node;

import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.LogReader;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.Ready;
import java.util.ArrayList;
import java.util.List;

/** A log on a disk that takes everything at once. */
final class InstantLog implements LogReader {

    final List<Entry> entries = new ArrayList<>();

    /** Does what a core without other members wants done; returns what it has committed. */
    List<Entry> drive(RaftCore core) {
        List<Entry> committed = new ArrayList<>();
        while (core.hasReady() || core.hasCommitted()) {
            Ready ready = core.ready(Long.MAX_VALUE);
            entries.addAll(ready.entries());
            ready.entries().forEach(entry -> core.persisted(entry.index(), entry.term()));
            core.persistedCommit(core.commitIndex());
            ready.committed().forEach(entry -> core.applied(entry.index()));
            committed.addAll(ready.committed());
        }
        return committed;
    }

    @Override
    public long firstIndex() {
        return 1;
    }

    @Override
    public long lastIndex() {
        return entries.size();
    }

    @Override
    public long term(long index) {
        return index == 0 ? 0 : entries.get((int) index - 1).term();
    }

    @Override
    public EntryType type(long index) {
        return entries.get((int) index - 1).type();
    }

    @Override
    public List<Entry> entries(long from, long to, long bytesMax) {
        return List.copyOf(entries.subList((int) from - 1, (int) to));
    }
}
