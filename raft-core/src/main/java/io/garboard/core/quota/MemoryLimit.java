package io.garboard.core.quota;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Command;
import io.garboard.core.command.Restriction;
import io.garboard.core.lease.Lessor;
import io.garboard.core.mvcc.KeyUsage;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.quota.LargestResource.Offender;
import io.garboard.core.task.HeapShare;
import java.util.function.Predicate;

/**
 * Keeps the key index and the leases within a share of the heap. Members may have different heaps, so this decides only what one
 * member proposes. Any thread.
 *
 * <p>The share leaves room for a second copy: a snapshot's index, or the tombstones of all keys.
 */
public final class MemoryLimit {

    private final long usableBytes;
    private final KubernetesPrefixes kubernetes;
    private final MvccStore store;
    private final Lessor lessor;

    public MemoryLimit(SpaceConfig config, MvccStore store, Lessor lessor) {
        this.usableBytes = HeapShare.usableBytes(config.heapBytes());
        this.kubernetes = config.kubernetes();
        this.store = store;
        this.lessor = lessor;
    }

    public long usedBytes() {
        return store.indexHeapBytes() + lessor.heapBytes();
    }

    /** From here on the offender is refused, and so are new keys outside Kubernetes. */
    public long limitBytes() {
        return usableBytes / 3;
    }

    /** From here on all new keys and leases are refused. */
    private long createLimitBytes() {
        return usableBytes / 8 * 3;
    }

    /** From here on updates are refused too. Each adds only a few bytes. */
    private long updateLimitBytes() {
        return usableBytes / 8 * 5;
    }

    /** The lowest of the three limits that is above this use. */
    public long nextLimitBytes(long usedBytes) {
        if (usedBytes < limitBytes()) {
            return limitBytes();
        }
        return usedBytes < createLimitBytes()
                ? createLimitBytes()
                : usedBytes < updateLimitBytes() ? updateLimitBytes() : Long.MAX_VALUE;
    }

    /** The container limit from which the launcher derives a heap for twice the present use. */
    public long suggestedContainerBytes() {
        long heapMib = HeapShare.heapBytes(6 * usedBytes()) >> 20;
        long containerMib = Math.max(heapMib * 5 / 2, (heapMib + 120) * 4 / 3);
        return ((containerMib + 127) / 128 * 128) << 20;
    }

    /** What takes the most; a restriction without a prefix stands for the leases. Walks the key index. */
    public Restriction findOffender() {
        Offender holder = LargestResource.find(store, kubernetes, 0, KeyUsage::heapBytes, false);
        if (lessor.heapBytes() > holder.bytes()) {
            return Restriction.newBuilder()
                    .setSingleKey(true)
                    .setResource("etcd leases")
                    .build();
        }
        Offender writer = LargestResource.find(
                store,
                kubernetes,
                0,
                usage -> Long.BYTES * (usage.olderBytes() / Math.max(1, usage.latestBytes())),
                true);
        // A list of revisions has up to a third of its room unused.
        boolean same =
                writer.restriction().getPrefix().startsWith(holder.restriction().getPrefix());
        return (writer.bytes() > holder.bytes() / (same ? 2 : 1) ? writer : holder).restriction();
    }

    /** For a put, transaction or lease grant, once the use has reached {@link #limitBytes}. */
    public boolean refuses(Command command, Restriction offender, Predicate<ByteString> exists) {
        long usedBytes = usedBytes();
        boolean noCreates = usedBytes >= createLimitBytes();
        if (command.hasLeaseGrant()) {
            return noCreates || offender.getPrefix().isEmpty();
        }
        return !Writes.isCompactionClaim(command)
                && Writes.anyPut(command, (key, guarded) -> {
                    boolean offends = kubernetes.contains(key)
                            ? QuotaRules.covers(offender, key)
                            : !offender.getPrefix().isEmpty() && key.startsWith(offender.getPrefix());
                    if (usedBytes >= updateLimitBytes() || (offends && offender.getUpdates())) {
                        return true;
                    }
                    return (noCreates || offends || !kubernetes.contains(key)) && !guarded && !exists.test(key);
                });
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
