package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One key of the index and the revisions at which it changed, down to the last compaction.
 *
 * <p>Written by the apply loop, also while readers look: they ask for a revision that has been published, and what is
 * appended later is beyond it. What a compaction drops is below the compacted revision, which readers check after they
 * have looked; the release of the shortened list makes sure that a reader who sees it also sees the compacted revision.
 *
 * <p>The other fields describe the key's present life. They change only after a revision is appended, which lets
 * {@link #rowWithoutValue} detect a concurrent write.
 */
final class KeyEntry {

    private static final VarHandle REVISIONS;

    static {
        try {
            REVISIONS = MethodHandles.lookup().findVarHandle(KeyEntry.class, "revisions", long[].class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final byte[] key;
    private long[] revisions;
    private long createRevision;
    private long version;
    private long leaseId;
    private int rowBytes;

    /** A key with its first revision; {@link #live} follows unless that is a deletion. */
    KeyEntry(byte[] key, long main, long sub, boolean tombstone) {
        this.key = key;
        this.revisions = RevisionList.of(main, sub, tombstone);
    }

    /** Not to be changed. */
    byte[] key() {
        return key;
    }

    /** For {@link RevisionList}; any thread. */
    long[] revisions() {
        return (long[]) REVISIONS.getAcquire(this);
    }

    void append(long main, long sub, boolean tombstone) {
        long[] list = revisions;
        long[] appended = RevisionList.append(list, main, sub, tombstone);
        if (appended != list) {
            REVISIONS.setRelease(this, appended);
        }
    }

    /** Drops the revisions before the one with index {@code first}: all of them when the key leaves the index. */
    void dropBefore(int first) {
        if (first > 0) {
            REVISIONS.setRelease(this, RevisionList.from(revisions, first));
        }
    }

    /** Sets what describes the present life. */
    void live(long newCreateRevision, long newVersion, long newLeaseId) {
        VarHandle.storeStoreFence();
        createRevision = newCreateRevision;
        version = newVersion;
        leaseId = newLeaseId;
    }

    /** The size of the latest put's row, also after a deletion. */
    int rowBytes() {
        return rowBytes;
    }

    void rowBytes(int bytes) {
        rowBytes = bytes;
    }

    /** The heap that this entry, its two arrays and its share of a leaf take, with compressed pointers. */
    long heapBytes() {
        return 96 + ((key.length + 7) & ~7) + 8L * revisions().length;
    }

    /** Ends the present life. */
    void dead() {
        live(0, 0, 0);
    }

    /** Whether the key exists now, for the apply loop. */
    boolean isLive() {
        return version != 0;
    }

    long createRevision() {
        return createRevision;
    }

    long version() {
        return version;
    }

    long leaseId() {
        return leaseId;
    }

    /**
     * Where the key's state before {@code main} is stored, whatever has happened to it at {@code main}; null if it did not
     * exist, or if that has been compacted.
     */
    @Nullable
    Revision before(long main) {
        long[] list = revisions();
        int at = RevisionList.find(list, main - 1);
        return at < 0 || RevisionList.isTombstone(list, at)
                ? null
                : new Revision(RevisionList.main(list, at), RevisionList.sub(list, at));
    }

    /** The row of a published put, without its value; null unless that put is still the key's last change. Any thread. */
    byte @Nullable [] rowWithoutValue(long main, long sub) {
        long created = createRevision;
        long puts = version;
        long lease = leaseId;
        VarHandle.loadLoadFence();
        long[] list = revisions();
        int last = RevisionList.count(list) - 1;
        boolean current =
                puts != 0 && last >= 0 && RevisionList.main(list, last) == main && RevisionList.sub(list, last) == sub;
        return current ? KeyValueRow.encode(key, created, main, puts, ByteString.EMPTY, lease) : null;
    }

    /** Whether this revision, or a later one, has been appended. */
    boolean includes(long main, long sub) {
        return main < lastMain() || (main == lastMain() && sub <= lastSub());
    }

    long lastMain() {
        return RevisionList.main(revisions, RevisionList.count(revisions) - 1);
    }

    long lastSub() {
        return RevisionList.sub(revisions, RevisionList.count(revisions) - 1);
    }

    /**
     * The revisions of one key, ascending, in an array of longs: no object for a revision, nor for the list.
     *
     * <p>Layout: word 0 is {@code count << 1 | wide}. In a narrow list, revision i is word {@code 1 + i}:
     * {@code main << 1 | tombstone}, and every sub is 0. In a wide list it is words {@code 1 + 2i} (the same) and
     * {@code 2 + 2i} (sub). Lists are narrow until the first sub that is not 0.
     *
     * <p>One thread appends, any thread reads: a slot is written before the count that covers it is released, and slots
     * below the count never change. What drops revisions makes a new array.
     */
    static final class RevisionList {

        private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

        /** Below this many revisions a walk from the newest is quicker than halving. */
        private static final int LINEAR_SEARCH_MAX = 8;

        private RevisionList() {}

        static long[] of(long main, long sub, boolean tombstone) {
            long word = word(main, tombstone);
            return sub == 0 ? new long[] {2, word} : new long[] {3, word, sub};
        }

        private static long word(long main, boolean tombstone) {
            return (main << 1) | (tombstone ? 1 : 0);
        }

        static int count(long[] list) {
            return (int) (((long) WORD.getAcquire(list, 0)) >>> 1);
        }

        private static int slot(long[] list, int index) {
            return (list[0] & 1) == 0 ? 1 + index : 1 + 2 * index;
        }

        static long main(long[] list, int index) {
            return list[slot(list, index)] >>> 1;
        }

        static boolean isTombstone(long[] list, int index) {
            return (list[slot(list, index)] & 1) != 0;
        }

        static long sub(long[] list, int index) {
            return (list[0] & 1) == 0 ? 0 : list[2 + 2 * index];
        }

        /** The index of the newest revision whose main is at most {@code revision}; -1 if there is none. */
        static int find(long[] list, long revision) {
            int low = 0;
            int high = count(list) - 1;
            while (high - low > LINEAR_SEARCH_MAX) {
                int middle = (low + high + 1) >>> 1;
                if (main(list, middle) <= revision) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            while (high >= low && main(list, high) > revision) {
                high--;
            }
            return high >= low ? high : low - 1;
        }

        /** How many of the first revisions a compaction at {@code revision} removes. */
        static int obsoleteAt(long[] list, long revision) {
            int at = find(list, revision);
            return at >= 0 && isTombstone(list, at) && main(list, at) < revision ? at + 1 : Math.max(0, at);
        }

        /** Whether the key exists at {@code revision}. */
        static boolean isLive(long[] list, long revision) {
            int index = find(list, revision);
            return index >= 0 && !isTombstone(list, index);
        }

        /**
         * Appends a revision greater than all so far. Returns {@code list} itself, or a larger one that takes its place.
         */
        static long[] append(long[] list, long main, long sub, boolean tombstone) {
            long header = list[0];
            int count = (int) (header >>> 1);
            boolean wide = (header & 1) != 0;
            if (!wide && sub != 0) {
                return append(widened(list, count), main, sub, tombstone);
            }
            int slot = wide ? 1 + 2 * count : 1 + count;
            int width = wide ? 2 : 1;
            if (slot + width > list.length) {
                // Most deleted keys never return, and one deletion can cover all keys.
                long[] larger = tombstone ? Arrays.copyOf(list, slot + width) : grown(list, slot, width);
                return append(larger, main, sub, tombstone);
            }
            list[slot] = word(main, tombstone);
            if (wide) {
                list[slot + 1] = sub;
            }
            WORD.setRelease(list, 0, header + 2);
            return list;
        }

        private static long[] grown(long[] list, int used, int width) {
            long[] larger = new long[used + width * (2 + (used >> 1))];
            System.arraycopy(list, 0, larger, 0, used);
            return larger;
        }

        private static long[] widened(long[] list, int count) {
            long[] wide = new long[1 + 2 * (count + 1)];
            wide[0] = ((long) count << 1) | 1;
            for (int i = 0; i < count; i++) {
                wide[1 + 2 * i] = list[1 + i];
            }
            return wide;
        }

        /** A list of the revisions from {@code first} on; none if that is their count. */
        static long[] from(long[] list, int first) {
            int width = (list[0] & 1) == 0 ? 1 : 2;
            int count = count(list) - first;
            long[] shorter = new long[1 + width * count];
            shorter[0] = ((long) count << 1) | (width - 1);
            System.arraycopy(list, 1 + width * first, shorter, 1, width * count);
            return shorter;
        }
    }
}
