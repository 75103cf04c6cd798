package io.garboard.core.quota;

import io.garboard.core.command.Command;
import io.garboard.core.lease.Lessor;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.task.HeapShare;

/** What the key index, the leases and a large deletion take of this member's heap. Any thread. */
public final class MemoryLimit {

    private final long usableBytes;

    private final MvccStore store;
    private final Lessor lessor;

    public MemoryLimit(SpaceConfig config, MvccStore store, Lessor lessor) {
        this.usableBytes = HeapShare.usableBytes(config.heapBytes());

        this.store = store;
        this.lessor = lessor;
    }

    public long usedBytes() {
        return store.indexHeapBytes() + lessor.heapBytes();
    }

    public Limits limits() {
        return Limits.ofHeap(usableBytes);
    }

    /** The container limit from which the launcher derives a heap for twice the present use. */
    public long suggestedContainerBytes() {
        long heapMib = HeapShare.heapBytes(6 * usedBytes()) >> 20;
        long containerMib = Math.max(heapMib * 5 / 2, (heapMib + 120) * 4 / 3);
        return ((containerMib + 127) / 128 * 128) << 20;
    }

    /** The heap that a command's tombstones take, a fifth more than their keys in the index; 0 if that is little. */
    public long deletionBytes(Command command) {
        if (store.indexHeapBytes() <= usableBytes / 16) {
            return 0;
        }
        long keys = Writes.deletedKeys(command, store);
        double share = Math.min(1, (double) keys / Math.max(1, store.keys()));
        return keys > 1_000 ? (long) (1.2 * share * store.indexHeapBytes()) : 0;
    }

    /**
     * The heap that a deletion may take, by estimates. Peers with the same limit have about as much.
     *
     * @param clientBytes what watchers, responses and pending rows take at the moment
     */
    public long deletionRoomBytes(long clientBytes) {
        return (long) (0.85 * usableBytes) - usedBytes() - clientBytes;
    }
}
