package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.mvcc.KeyEntry.RevisionList;

/**
 * What one key takes, from the index alone.
 *
 * @param recent whether it was created, or created again, after a given revision
 * @param rowBytes its latest version, also if the key is deleted and not compacted yet. Older ones are taken to be as large
 * @param recentVersions how many of its versions were written after that revision
 * @param heapBytes its part of the index
 * @param historyHeapBytes the part of that which its further revisions take
 */
public record KeyUsage(
        ByteString key,
        boolean live,
        boolean recent,
        long rowBytes,
        long olderVersions,
        long recentVersions,
        long heapBytes,
        long historyHeapBytes) {

    /** The length of a new key's list. */
    private static final int FIRST_LIST_LENGTH = RevisionList.of(1, 0, false).length;

    static KeyUsage of(KeyEntry entry, long sinceRevision) {
        long[] list = entry.revisions();
        int count = RevisionList.count(list);
        long puts = 0;
        long recentPuts = 0;
        boolean recent = false;
        for (int i = 0; i < count; i++) {
            recent |= RevisionList.main(list, i) > sinceRevision && (i == 0 || RevisionList.isTombstone(list, i - 1));
            if (!RevisionList.isTombstone(list, i)) {
                puts++;
                recentPuts += RevisionList.main(list, i) > sinceRevision ? 1 : 0;
            }
        }
        return new KeyUsage(
                UnsafeByteOperations.unsafeWrap(entry.key()),
                entry.isLive(),
                recent,
                puts == 0 ? 0 : entry.rowBytes(),
                Math.max(0, puts - 1),
                recentPuts,
                entry.heapBytes(),
                count > 1 ? (long) Long.BYTES * (list.length - FIRST_LIST_LENGTH) : 0);
    }
}
