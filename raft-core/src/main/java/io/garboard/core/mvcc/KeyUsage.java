package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.mvcc.KeyEntry.RevisionList;

/**
 * The storage and heap usage of one key, estimated from the index alone.
 *
 * @param recent whether the key was created or recreated after the baseline revision passed to {@link #of}
 * @param rowBytes the size of the latest version, even of a deleted key. Older versions are assumed to be as large
 * @param recentVersions the number of versions written after the baseline revision
 * @param heapBytes the heap size of the key's index entry
 * @param historyHeapBytes the part of {@code heapBytes} due to having more than one revision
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

    /** The array length of a new key's revision list. */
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
