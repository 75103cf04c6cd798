package io.garboard.core.backup;

import io.garboard.core.error.EtcdError;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.service.SnapshotStream;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.Tables;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Worker;
import io.garboard.spi.storage.Table;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/** Opens and tracks the snapshot streams that clients download. Thread-safe. */
public final class ClientSnapshots implements AutoCloseable {

    /**
     * The empty bucket that marks a change file; it sorts just before {@code key}. A {@code meta} row would not do as a
     * marker, because older releases would restore it.
     */
    public static final String CHANGES_MARKER = "garboardChanges";

    public static final String FINISHED_COMPACTION = "finishedCompactRev";

    /** The tables that are restored whole, not by revision. Excludes the members, since a new cluster has its own. */
    public static final List<Table> UNVERSIONED_TABLES = Tables.ALL.stream()
            .filter(table ->
                    !List.of(Tables.KEY, Tables.MEMBERS, Tables.MEMBERS_REMOVED).contains(table))
            .toList();

    /** Limits concurrent snapshots, since each holds a backend view and some memory. */
    private static final int OPEN_MAX = 4;

    private static final long CLOSE_MILLIS = 60_000;

    private final BufferedStorage storage;
    private final FaultHandler faults;
    private final Worker worker;
    /** Guarded by itself. */
    private final Set<ClientSnapshot> open = new HashSet<>();

    private boolean closed;

    public ClientSnapshots(MemberThreads threads, BufferedStorage storage, FaultHandler faults) {
        this.storage = storage;
        this.faults = faults;
        this.worker = threads.background("client-snapshot", Integer.MAX_VALUE);
    }

    /**
     * Starts streaming a snapshot.
     *
     * @param appliedIndex supplies the applied index; the snapshot includes all entries applied at the time of the call
     * @param afterRevision see {@link io.garboard.core.service.BackupService#changesAfter}
     * @param onReady called on any thread when there may be something to poll
     */
    public SnapshotStream open(LongSupplier appliedIndex, long afterRevision, Runnable onReady) {
        return open(appliedIndex, afterRevision, "", onReady);
    }

    /** Starts streaming a snapshot, with {@code storageVersion} in every response. */
    public SnapshotStream open(LongSupplier appliedIndex, long afterRevision, String storageVersion, Runnable onReady) {
        ClientSnapshot snapshot = new ClientSnapshot(
                storage, worker, faults, appliedIndex, afterRevision, storageVersion, onReady, this::ended);
        synchronized (open) {
            if (closed || open.size() >= OPEN_MAX) {
                return SnapshotStream.refused(closed ? EtcdError.STOPPED : EtcdError.TOO_MANY_REQUESTS);
            }
            open.add(snapshot);
        }
        snapshot.start();
        return snapshot;
    }

    private void ended(ClientSnapshot snapshot) {
        synchronized (open) {
            open.remove(snapshot);
        }
    }

    /** Aborts all open snapshots, and waits up to a minute for the worker to close their views. */
    @Override
    public void close() {
        List<ClientSnapshot> left;
        synchronized (open) {
            closed = true;
            left = new ArrayList<>(open);
        }
        left.forEach(snapshot -> snapshot.end(EtcdError.STOPPED));
        worker.close(CLOSE_MILLIS);
    }
}
