package io.garboard.core.task;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * Divides a member's {@link HeapShare#usableBytes usable heap} between keys, clients and requests. Each part may use
 * what the others leave free. As the sum of keys and clients rises, new keys are refused first, then new clients, then
 * updates. Requests get the rest. All figures are estimates. Thread-safe.
 */
public final class HeapBudget {

    // Limits on the heap of keys plus clients, in 32nds of the usable heap. The last 2/32 are for restoring backups.
    private static final int NEW_KEYS = 26;
    private static final int NEW_CLIENTS = 27;
    private static final int UPDATES = 28;
    private static final int SHARED_MAX = 30;

    /** The 32nds of the heap reserved for clients, so that API servers and operators can reach a full member. */
    private static final int CLIENTS_MIN = 4;

    /** The minimum heap for requests, however much keys and clients use: two values of etcd's maximum size. */
    public static final long REQUEST_BYTES_MIN = 3 << 20;

    /**
     * The heap that a member with backups keeps out of its budget. A full backup, a change file and the restore test's
     * two downloads can be open at once, and each has an encrypted segment of 1 MiB twice.
     */
    public static final long BACKUP_BYTES = 8 << 20;

    public enum Part {
        /** The key index and the leases. */
        KEYS,
        /** Connections, their streams, and watchers. */
        CLIENTS,
        /** Writes that are not in the backend yet, responses, and queued watch events. */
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

    /** Returns the heap that is reserved for restoring a backup in this process. */
    public static long restoreBytes() {
        return HeapShare.usableBytes() / 32 * (32 - SHARED_MAX);
    }

    /** Adds a gauge to the heap usage of a part. {@code bytes} must be cheap and thread-safe. */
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

    /**
     * Returns the heap usage at which new keys are refused. This and the other two ceilings are compared with the bytes
     * of {@link Part#KEYS} plus {@link #borrowedByClients}.
     */
    public long newKeysCeiling() {
        return share(NEW_KEYS - CLIENTS_MIN);
    }

    public long updatesCeiling() {
        return share(UPDATES - CLIENTS_MIN);
    }

    public long cleanupCeiling() {
        return share(SHARED_MAX - CLIENTS_MIN);
    }

    /** Returns how much heap clients may use before new keys are refused. */
    public long bytesLeftByKeys() {
        return Math.max(0, share(NEW_KEYS) - usedBytes(Part.KEYS));
    }

    /** Returns the bytes that clients use beyond their reserved share, which reduce the room for keys. */
    public long borrowedByClients() {
        return Math.max(0, usedBytes(Part.CLIENTS) - share(CLIENTS_MIN));
    }

    /**
     * Whether the heap has room for another watcher. The limit is a little higher than that for connections, so that
     * the last admitted connections can still watch.
     */
    public boolean admitsWatcher() {
        return hasClientRoom(share(1) / 2);
    }

    /** Whether the heap has room for another connection or stream. */
    public boolean admitsClient() {
        return hasClientRoom(0);
    }

    private boolean hasClientRoom(long extraBytes) {
        return usedBytes(Part.CLIENTS) - extraBytes
                < Math.max(share(CLIENTS_MIN), share(NEW_CLIENTS) - usedBytes(Part.KEYS));
    }

    /** Returns the heap that is left for further requests. */
    public long freeBytes() {
        return Math.max(REQUEST_BYTES_MIN, share(SHARED_MAX) - usedBytes(Part.KEYS) - usedBytes(Part.CLIENTS))
                - usedBytes(Part.REQUESTS);
    }

    /** Returns the heap that is left for a deletion's tombstones, which stay until the next compaction. */
    public long deletionRoomBytes() {
        return share(UPDATES) - usedBytes(Part.KEYS) - usedBytes(Part.CLIENTS) - usedBytes(Part.REQUESTS);
    }
}
