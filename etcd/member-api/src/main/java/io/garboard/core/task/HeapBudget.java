package io.garboard.core.task;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * The account of one member's heap. Each part may take what the others leave of the {@link HeapShare#usableBytes usable heap}.
 * As the sum of keys and clients rises, new keys are refused first, then new clients, then updates. Requests get the rest. All
 * figures are estimates. Any thread.
 */
public final class HeapBudget {

    // Marks for the sum of keys and clients, in 32nds. The last two are for the backups' self-test, and never lent.
    private static final int NEW_KEYS = 26;
    private static final int NEW_CLIENTS = 27;
    private static final int UPDATES = 28;
    private static final int LENT = 30;

    /** Keys always leave so much, so that API servers and an operator can connect to a full member. */
    private static final int CLIENTS_MIN = 4;

    /** Responses can always have this much: two values of etcd's largest size. */
    public static final long REQUEST_BYTES_MIN = 3 << 20;

    public enum Part {
        /** The key index and the leases. */
        KEYS,
        /** Connections, their streams, and watchers. */
        CLIENTS,
        /** Writes on their way to the backend, responses and queued events. */
        REQUESTS
    }

    private record Meter(Part part, LongSupplier bytes) {}

    private final long usableBytes;
    private final List<Meter> meters = new CopyOnWriteArrayList<>();

    public HeapBudget(long heapBytes) {
        this.usableBytes = HeapShare.usableBytes(heapBytes);
    }

    public static HeapBudget unlimited() {
        return new HeapBudget(Long.MAX_VALUE);
    }

    /** The share of a restore that runs in this process. */
    public static long restoreBytes() {
        return HeapShare.usableBytes() / 32 * (32 - LENT);
    }

    /** Counts what {@code bytes} reports from now on. It must be cheap, and safe on any thread. */
    public void charge(Part part, LongSupplier bytes) {
        meters.add(new Meter(part, bytes));
    }

    public long usedBytes(Part part) {
        long sum = 0;
        for (Meter meter : meters) {
            sum += meter.part == part ? meter.bytes.getAsLong() : 0;
        }
        return sum;
    }

    public long usableBytes() {
        return usableBytes;
    }

    private long share(int thirtySeconds) {
        return usableBytes / 32 * thirtySeconds;
    }

    /** For the keys plus {@link #borrowedByClients}, as are the next two. */
    public long newKeysCeiling() {
        return share(NEW_KEYS - CLIENTS_MIN);
    }

    public long updatesCeiling() {
        return share(UPDATES - CLIENTS_MIN);
    }

    public long cleanupCeiling() {
        return share(LENT - CLIENTS_MIN);
    }

    /** What clients may take before new keys are refused. */
    public long bytesLeftByKeys() {
        return Math.max(0, share(NEW_KEYS) - usedBytes(Part.KEYS));
    }

    /** What clients take of the room for keys. */
    public long borrowedByClients() {
        return Math.max(0, usedBytes(Part.CLIENTS) - share(CLIENTS_MIN));
    }

    /** Watchers go a little further, so that the last connections are of use. */
    public boolean admitsWatcher() {
        return hasClientRoom(share(1) / 2);
    }

    /** Whether another connection or stream fits. */
    public boolean admitsClient() {
        return hasClientRoom(0);
    }

    private boolean hasClientRoom(long extraBytes) {
        return usedBytes(Part.CLIENTS) - extraBytes
                < Math.max(share(CLIENTS_MIN), share(NEW_CLIENTS) - usedBytes(Part.KEYS));
    }

    /** What further requests may take. */
    public long freeBytes() {
        return Math.max(REQUEST_BYTES_MIN, share(LENT) - usedBytes(Part.KEYS) - usedBytes(Part.CLIENTS))
                - usedBytes(Part.REQUESTS);
    }

    /** What the tombstones of a deletion may take. They stay until the next compaction. */
    public long deletionRoomBytes() {
        return share(UPDATES) - usedBytes(Part.KEYS) - usedBytes(Part.CLIENTS) - usedBytes(Part.REQUESTS);
    }
}
