package io.garboard.core.wal;

import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.HardState;
import io.garboard.core.raft.LogPosition;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The WAL's in-memory state, which appends and recovery both build. Holds the latest hard state; the term, type and
 * disk location of each entry (about 24 bytes per entry); and a cache of the most recent entries ({@link Tail}).
 *
 * <p>Confined to the WAL's thread.
 */
final class InMemoryLog {

    private static final int SHRINK_SLACK = 1024;

    private final Tail tail;
    private HardState state = HardState.INITIAL;

    /** The position just before the log's first entry. */
    private LogPosition base = LogPosition.START;

    /** The array slot of the first entry: entry {@code base.index + 1 + i} is in slot {@code head + i}. */
    private int head;

    private int count;
    private long[] terms = new long[64];
    private long[] sequences = new long[64];
    private int[] framePositions = new int[64];
    private EntryType[] types = new EntryType[64];

    InMemoryLog(long cacheBytes) {
        this.tail = new Tail(cacheBytes);
    }

    HardState state() {
        return state;
    }

    void setState(HardState newState) {
        state = newState;
    }

    // ---- entries ----

    long firstIndex() {
        return base.index() + 1;
    }

    long lastIndex() {
        return base.index() + count;
    }

    LogPosition end() {
        return new LogPosition(lastIndex(), term(lastIndex()));
    }

    long term(long index) {
        return index == base.index() ? base.term() : terms[slot(index)];
    }

    EntryType type(long index) {
        return types[slot(index)];
    }

    /** Returns the sequence number of the segment that holds the entry. */
    long sequence(long index) {
        return sequences[slot(index)];
    }

    /** Returns the offset of the entry's frame within its segment. */
    int framePosition(long index) {
        return framePositions[slot(index)];
    }

    private int slot(long index) {
        if (index < firstIndex() || index > lastIndex()) {
            throw new IndexOutOfBoundsException(
                    "entry " + index + " (expected: " + firstIndex() + " to " + lastIndex() + ")");
        }
        return head + (int) (index - firstIndex());
    }

    /** Returns the entry if it is cached, and otherwise null. */
    @Nullable
    Entry cached(long index) {
        return tail.get(index);
    }

    // ---- changes ----

    /** Drops all entries, and restarts the log after {@code start}. */
    void begin(LogPosition start) {
        base = start;
        head = 0;
        count = 0;
        tail.clear();
    }

    /** Returns whether an entry with this index would directly follow the last entry, or replace an existing one. */
    boolean canAppend(long index) {
        return index >= firstIndex() && index <= lastIndex() + 1;
    }

    void add(Entry entry, long sequence, int framePosition) {
        truncateAfter(entry.index() - 1);
        int slot = head + count;
        if (slot == terms.length) {
            resize(head > terms.length / 2 ? terms.length : terms.length * 2);
            slot = count;
        }
        terms[slot] = entry.term();
        types[slot] = entry.type();
        sequences[slot] = sequence;
        framePositions[slot] = framePosition;
        count++;
        tail.add(entry);
    }

    void truncateAfter(long index) {
        if (index < lastIndex()) {
            count = (int) (index - base.index());
            tail.truncateAfter(index);
        }
    }

    /** Drops the entries up to and including {@code index}. */
    void dropUpTo(long index) {
        LogPosition position = new LogPosition(index, term(index));
        int dropped = (int) (index - base.index());
        head += dropped;
        count -= dropped;
        base = position;
        if (head > count + SHRINK_SLACK) {
            resize(Math.max(64, count * 2));
        }
        tail.dropUpTo(index);
    }

    /** Evicts the entries up to {@code index} from the cache. They remain in the log. */
    void evictUpTo(long index) {
        tail.dropUpTo(index);
    }

    private void resize(int capacity) {
        terms = Arrays.copyOf(Arrays.copyOfRange(terms, head, head + count), capacity);
        sequences = Arrays.copyOf(Arrays.copyOfRange(sequences, head, head + count), capacity);
        framePositions = Arrays.copyOf(Arrays.copyOfRange(framePositions, head, head + count), capacity);
        types = Arrays.copyOf(Arrays.copyOfRange(types, head, head + count), capacity);
        head = 0;
    }

    /** A cache of the most recent entries, bounded in bytes. The newest entry is cached whatever its size. */
    private static final class Tail {

        /** The estimated heap size of an entry, excluding its data. */
        private static final long OVERHEAD_BYTES = 64;

        private final long bytesMax;
        /** A ring: entry {@code first + i} is at {@code (head + i) % ring.length}. */
        private @Nullable Entry[] ring = new @Nullable Entry[64];

        private int head;
        private int count;
        private long first = 1;
        private long bytes;

        Tail(long bytesMax) {
            this.bytesMax = bytesMax;
        }

        void add(Entry entry) {
            if (count == 0) {
                first = entry.index();
            }
            if (count == ring.length) {
                grow();
            }
            ring[(head + count) % ring.length] = entry;
            count++;
            bytes += costOf(entry);
            while (bytes > bytesMax && count > 1) {
                dropFirst();
            }
        }

        @Nullable
        Entry get(long index) {
            return index < first || index >= first + count ? null : at(index);
        }

        private Entry at(long index) {
            Entry entry = ring[(head + (int) (index - first)) % ring.length];
            if (entry == null) {
                throw new IllegalStateException("no entry " + index + " in the cache");
            }
            return entry;
        }

        void truncateAfter(long index) {
            while (count > 0 && first + count - 1 > index) {
                bytes -= costOf(at(first + count - 1));
                ring[(head + count - 1) % ring.length] = null;
                count--;
            }
        }

        void clear() {
            while (count > 0) {
                dropFirst();
            }
        }

        void dropUpTo(long index) {
            while (count > 0 && first <= index) {
                dropFirst();
            }
        }

        private void dropFirst() {
            bytes -= costOf(at(first));
            ring[head] = null;
            head = (head + 1) % ring.length;
            first++;
            count--;
        }

        private void grow() {
            @Nullable Entry[] larger = new @Nullable Entry[ring.length * 2];
            for (int i = 0; i < count; i++) {
                larger[i] = ring[(head + i) % ring.length];
            }
            ring = larger;
            head = 0;
        }

        private static long costOf(Entry entry) {
            return OVERHEAD_BYTES + entry.sizeBytes();
        }
    }
}
