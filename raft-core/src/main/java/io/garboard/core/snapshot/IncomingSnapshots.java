package io.garboard.core.snapshot;

import io.garboard.core.lease.Lessor;
import io.garboard.core.peer.SnapshotHeader;
import io.garboard.core.peer.SnapshotReceiver;
import io.garboard.core.raft.Message;
import io.garboard.core.snapshot.IncomingFiles.IncomingFile;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.BufferedStorage.BackendReplacement;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.Worker;
import io.garboard.core.wal.Disk;
import io.garboard.core.wal.DiskFile;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives snapshots from other members, one at a time. Loads each into a new backend of this member's type in the
 * background, notifies the Raft loop, and hands the result to the apply loop for installation.
 *
 * <p>Thread-safe. The state is guarded by this object, and nothing slow runs under the lock.
 */
public final class IncomingSnapshots {

    private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshots.class);

    /** How long this member stays busy, and starts no new transfer, after a snapshot has failed to load. */
    private static final long FAILURE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private enum Stage {
        /** Offers are accepted. {@link #incoming} may hold part of an interrupted transfer. */
        IDLE,
        RECEIVING,
        BUILDING,
        /** {@link #prepared} waits to be installed. */
        READY,
        INSTALLING
    }

    /** The state and callbacks of the member that receives the snapshots. */
    public interface Environment {

        long appliedIndex();

        long logFirstIndex();

        /** Returns whether the member has a leader, has applied entries, and has regained any entries its WAL lost. */
        default boolean isRecovered() {
            return true;
        }

        /** Reports whether a snapshot is being received, loaded or installed. Called under a lock; must not block. */
        void busy(boolean on);

        /** Tells the Raft loop that a snapshot is ready to be installed. */
        void ready(Message.SnapshotReady message);
    }

    private final SnapshotIdentity identity;
    private final BackendInstaller installer;
    private final IncomingFiles files;
    private final Worker worker;
    private final SnapshotBuilder builder;
    private final Environment environment;
    private volatile boolean stopping;
    private Stage stage = Stage.IDLE;
    private @Nullable IncomingFile incoming;
    private @Nullable PreparedSnapshot prepared;

    /** Deletes the stale files of an earlier process. {@code worker} must be a single thread that may block. */
    public IncomingSnapshots(
            SnapshotIdentity identity,
            BackendInstaller installer,
            Disk disk,
            Worker worker,
            Lessor lessor,
            HeapBudget heap,
            Environment environment)
            throws IOException {
        this.identity = identity;
        this.installer = installer;
        this.files = new IncomingFiles(identity, disk, installer.directory());
        files.deleteLeftOvers(environment.appliedIndex());
        this.worker = worker;
        this.builder = new SnapshotBuilder(installer, lessor, heap, () -> stopping);
        this.environment = environment;
    }

    /** Implements {@code PeerHandler.snapshotOffered}. Returns null to decline the offer. May block on disk I/O. */
    public @Nullable SnapshotReceiver offered(long fromMemberId, SnapshotHeader header) {
        IncomingFile file;
        synchronized (this) {
            if (header.index() <= environment.appliedIndex()) {
                return null;
            }
            IncomingFile known = incoming;
            boolean same = known != null && known.header().fileId() == header.fileId();
            if (stage == Stage.BUILDING || stage == Stage.READY || stage == Stage.INSTALLING) {
                return same ? new IncomingTransfer.AlreadyReceived(header.sizeBytes()) : null;
            }
            if (stage == Stage.RECEIVING) {
                return null;
            }
            file = same && known != null ? known : files.file(header);
            incoming = file;
            enter(Stage.RECEIVING);
        }
        return begin(fromMemberId, header, file);
    }

    private @Nullable SnapshotReceiver begin(long fromMemberId, SnapshotHeader header, IncomingFile file) {
        try {
            long fromByte = files.open(file, header.sizeBytes());
            LOG.info(
                    "receiving a snapshot: from={} index={} term={} sizeBytes={} fromByte={}",
                    Long.toHexString(fromMemberId),
                    header.index(),
                    header.term(),
                    header.sizeBytes(),
                    fromByte);
            return new IncomingTransfer(fromMemberId, header, file, fromByte, this);
        } catch (IOException e) {
            LOG.warn("snapshot rejected: {}", e.getMessage());
            endReceiving(file);
            return null;
        }
    }

    private synchronized void endReceiving(IncomingFile file) {
        file.close();
        enter(Stage.IDLE);
    }

    private synchronized void enter(Stage next) {
        stage = next;
        environment.busy(next != Stage.IDLE);
    }

    /** Starts to build a backend from the transfer's file, which is complete and closed. */
    void received(IncomingTransfer transfer) {
        SnapshotHeader header = transfer.header();
        enter(Stage.BUILDING);
        LOG.info("snapshot received: index={} sizeBytes={}", header.index(), header.sizeBytes());
        runOnWorker(() -> build(transfer));
    }

    /** Handles an interrupted transfer. Has no effect if called after {@link #received}. */
    void aborted(IncomingTransfer transfer, String reason) {
        if (!stageIs(Stage.RECEIVING)) {
            return;
        }
        IncomingFile file = transfer.file();
        LOG.warn(
                "snapshot transfer interrupted: index={} atByte={} reason={}",
                transfer.header().index(),
                file.verifiedBytes(),
                reason);
        if (file.cannotResume()) {
            discard(file);
        }
        endReceiving(file);
    }

    private synchronized boolean stageIs(Stage expected) {
        return stage == expected;
    }

    private void runOnWorker(Runnable task) {
        try {
            worker.execute(task);
        } catch (RejectedExecutionException _) {
            LOG.debug("stopped while a snapshot was being received");
        }
    }

    /** Cancels the current and any later loading of a snapshot. */
    public void stop() {
        stopping = true;
    }

    // ---- on the worker ----

    private void build(IncomingTransfer transfer) {
        SnapshotHeader header = transfer.header();
        try {
            // Remove the previous install's marker first, or startup would mistake a partly built backend for complete.
            if (!installer.finish(environment.logFirstIndex())) {
                throw new IOException("the WAL has not been reset after the previous snapshot yet");
            }
            PreparedSnapshot built;
            try (DiskFile opened = files.read(transfer.file())) {
                built = builder.build(opened, transfer.fromMemberId(), header.leaderTerm(), installer.walId());
            }
            LOG.info("snapshot built: index={} term={}", header.index(), header.term());
            synchronized (this) {
                prepared = built;
                enter(Stage.READY);
            }
            announce(built);
        } catch (CorruptSnapshotException e) {
            discard(transfer.file());
            giveUp(e);
        } catch (IOException | StorageException | RuntimeException e) {
            giveUp(e);
        }
    }

    private void giveUp(Exception reason) {
        LOG.error("failed to load the received snapshot, requesting it again: {}", reason.toString());
        deleteNext();
        try {
            // During the pause the leader is told that this member is busy, which prevents a tight retry loop.
            worker.executeAfter(FAILURE_PAUSE_NANOS, () -> enter(Stage.IDLE));
        } catch (RejectedExecutionException _) {
            LOG.debug("stopped while a snapshot was being received");
        }
    }

    private void announce(PreparedSnapshot snapshot) {
        environment.ready(snapshot.announcementTo(identity.memberId()));
    }

    private void discard(IncomingFile file) {
        files.discard(file);
        synchronized (this) {
            if (incoming == file) {
                incoming = null;
            }
        }
    }

    private void deleteNext() {
        try {
            installer.discardNext();
        } catch (IOException e) {
            LOG.warn("failed to delete an unused backend: {}", e.toString());
        }
    }

    // ---- repairs and cleanup ----

    /** Returns whether the backend is being rebuilt after corruption, and has not regained its former state yet. */
    public boolean isRebuilding() {
        return installer.isRebuilding();
    }

    /** Keeps a copy of the WAL for the operator. Call at startup. */
    public void keepWal() throws IOException {
        installer.keepWal();
    }

    /** Keeps a copy of a WAL that ends before the backend's applied index, for the operator. Call at startup. */
    public void keepOutrunWal() throws IOException {
        installer.keepOutrunWal();
    }

    /** Returns whether another voter also has the data, so that a corrupt backend may be rebuilt. Thread-safe. */
    public boolean isReplaceable() {
        return installer.isReplaceable();
    }

    /**
     * Announces a prepared snapshot again, in case the Raft loop missed it, and deletes obsolete files. Call about once
     * a second, from any thread.
     */
    public void tick() {
        runOnWorker(this::announceAndClean);
    }

    private void announceAndClean() {
        long applied = environment.appliedIndex();
        PreparedSnapshot waiting = null;
        IncomingFile stale = null;
        synchronized (this) {
            if (incoming != null
                    && incoming.header().index() <= applied
                    && (stage == Stage.IDLE || stage == Stage.READY)) {
                stale = incoming;
                prepared = null;
                enter(Stage.IDLE);
            } else if (stage == Stage.READY) {
                waiting = prepared;
            }
        }
        if (stale != null) {
            discard(stale);
            deleteNext();
        }
        if (waiting != null) {
            // Announce the snapshot again, since the Raft loop's inbox may have been full.
            announce(waiting);
        }
        try {
            files.deleteLeftOvers(applied);
            if (installer.finish(environment.logFirstIndex()) && environment.isRecovered()) {
                installer.completeRepair();
            }
        } catch (IOException e) {
            LOG.warn("cannot delete leftover snapshot files yet: {}", e.getMessage());
        }
    }

    /** Returns the position of an installed snapshot that may still be ahead of the WAL, or null. Call at startup. */
    public @Nullable AppliedPosition aheadOfLog() {
        return installer.unfinished();
    }

    // ---- on the apply loop ----

    /**
     * Returns the prepared snapshot with this index and term, and marks it as being installed.
     *
     * @throws IllegalStateException if there is none
     */
    public synchronized PreparedSnapshot take(long index, long term) {
        PreparedSnapshot taken = prepared;
        if (stage != Stage.READY
                || taken == null
                || taken.metadata().index() != index
                || taken.metadata().term() != term) {
            throw new IllegalStateException("no snapshot of entry " + index + " is ready");
        }
        enter(Stage.INSTALLING);
        return taken;
    }

    /** Returns the action that replaces the current backend with the snapshot's. */
    public BackendReplacement replacement(PreparedSnapshot snapshot) {
        return installer.replacementAt(snapshot.position());
    }

    /** Reports that the snapshot from {@link #take} is installed. Does not block. */
    public void installed() {
        IncomingFile done;
        synchronized (this) {
            done = incoming;
            incoming = null;
            prepared = null;
            enter(Stage.IDLE);
        }
        if (done != null) {
            runOnWorker(() -> discard(done));
        }
    }
}
