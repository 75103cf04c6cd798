package io.garboard.core.quota;

import io.garboard.core.command.Command;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.HeapBudget.Part;
import io.garboard.core.task.HeapShare;

/** What the key index, the leases and a large deletion take of this member's heap. Any thread. */
public final class MemoryLimit {

    private final HeapBudget heap;
    private final MvccStore store;

    public MemoryLimit(HeapBudget heap, MvccStore store) {
        this.heap = heap;
        this.store = store;
    }

    public long usedBytes() {
        return heap.usedBytes(Part.KEYS);
    }

    public Limits limits() {
        return Limits.ofHeap(heap);
    }

    /** The container limit from which the launcher derives a heap for twice the present use. */
    public long suggestedContainerBytes() {
        return suggestedContainerBytes(usedBytes(), heap.borrowedByClients());
    }

    /** The same for an index of this size. */
    public static long suggestedContainerBytes(long usedBytes, long borrowedByClients) {
        long heapMib = HeapShare.heapBytes(Math.max(6 * usedBytes, 3 * (usedBytes + borrowedByClients))) >> 20;
        long containerMib = Math.max(heapMib * 5 / 2, (heapMib + 120) * 4 / 3);
        return ((containerMib + 127) / 128 * 128) << 20;
    }

    /** The heap that a command's tombstones take, a fifth more than their keys in the index; 0 if that is little. */
    public long deletionBytes(Command command) {
        if (store.indexHeapBytes() <= heap.usableBytes() / 16) {
            return 0;
        }
        long keys = Writes.deletedKeys(command, store);
        double share = Math.min(1, (double) keys / Math.max(1, store.keys()));
        return keys > 1_000 ? (long) (1.2 * share * store.indexHeapBytes()) : 0;
    }
}
