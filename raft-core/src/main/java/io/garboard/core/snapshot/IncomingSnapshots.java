package io.garboard.core.snapshot;

import io.garboard.core.lease.Lessor;
import io.garboard.core.peer.SnapshotHeader;
import io.garboard.core.peer.SnapshotReceiver;
import io.garboard.core.raft.Message;
import io.garboard.core.snapshot.IncomingFiles.IncomingFile;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.BufferedStorage.EngineReplacement;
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
 * Snapshots that other members send to this one. Takes one at a time, builds it into an engine of this member's kind in the
 * background, tells the raft loop, and hands it to the apply loop when that is told to install it.
 *
 * <p>Any thread; the state is guarded by this object, and nothing slow happens under the lock.
 */
public final class IncomingSnapshots {

    private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshots.class);

    /** How long after a failure no other snapshot is taken. */
    private static final long FAILURE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private enum Stage {
        /** Takes an offer; {@link #incoming} may hold a part of one that broke off. */
        IDLE,
        RECEIVING,
        BUILDING,
        /** {@link #prepared} waits to be installed. */
        READY,
        INSTALLING
    }

    /** What is needed of the rest of the member. */
    public interface Environment {

        /** The last entry in the state. */
        long appliedIndex();

        /** The first entry in the log. */
        long logFirstIndex();

        /** Whether there is a leader, a state, and an fsynced log that has everything else. */
        default boolean isWhole() {
            return true;
        }

        /** A snapshot is coming in or being built, or not any more. Called under a lock: must not wait. */
        void busy(boolean on);

        /** Tells the raft loop of a snapshot: {@code RaftNode.receive}. */
        void ready(Message.SnapshotReady message);
    }

    private final SnapshotIdentity identity;
    private final EngineInstaller installer;
    private final IncomingFiles files;
    private final Worker worker;
    private final SnapshotBuilder builder;
    private final Environment environment;
    private volatile boolean stopping;
    private Stage stage = Stage.IDLE;
    private @Nullable IncomingFile incoming;
    private @Nullable PreparedSnapshot prepared;

    /**
     * @param worker one thread, which builds and waits for the disk
     * @throws IOException if what a former process left cannot be deleted
     */
    public IncomingSnapshots(
            SnapshotIdentity identity,
            EngineInstaller installer,
            Disk disk,
            Worker worker,
            Lessor lessor,
            Environment environment)
            throws IOException {
        this.identity = identity;
        this.installer = installer;
        this.files = new IncomingFiles(identity, disk, installer.directory());
        files.deleteLeftOvers(environment.appliedIndex());
        this.worker = worker;
        this.builder = new SnapshotBuilder(installer, lessor, () -> stopping);
        this.environment = environment;
    }

    /**
     * Another member offers a snapshot: {@code PeerHandler.snapshotOffered}. May wait for the disk.
     *
     * @return null if it is not wanted now
     */
    public @Nullable SnapshotReceiver offered(long fromMemberId, SnapshotHeader header) {
        IncomingFile file;
        synchronized (this) {
            if (header.index() <= environment.appliedIndex()) {
                return null;
            }
            IncomingFile known = incoming;
            boolean same = known != null && known.header().fileId() == header.fileId();
            if (stage == Stage.BUILDING || stage == Stage.READY || stage == Stage.INSTALLING) {
                return same ? new IncomingTransfer.AlreadyHere(header.sizeBytes()) : null;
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

    /** The file of a transfer is whole, and closed. */
    void received(IncomingTransfer transfer) {
        SnapshotHeader header = transfer.header();
        enter(Stage.BUILDING);
        LOG.info("snapshot received: index={} sizeBytes={}", header.index(), header.sizeBytes());
        later(() -> build(transfer));
    }

    /** No more bytes come. That may be said after {@link #received}, too, and means nothing then. */
    void brokenOff(IncomingTransfer transfer, String reason) {
        if (!stageIs(Stage.RECEIVING)) {
            return;
        }
        IncomingFile file = transfer.file();
        LOG.warn(
                "snapshot transfer interrupted: index={} atByte={} reason={}",
                transfer.header().index(),
                file.verifiedBytes(),
                reason);
        if (file.isRuined()) {
            discard(file);
        }
        endReceiving(file);
    }

    private synchronized boolean stageIs(Stage expected) {
        return stage == expected;
    }

    private void later(Runnable task) {
        try {
            worker.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("stopped while a snapshot was being taken");
        }
    }

    /** Breaks off what is being built. */
    public void stop() {
        stopping = true;
    }

    // ---- on the worker ----

    private void build(IncomingTransfer transfer) {
        SnapshotHeader header = transfer.header();
        try {
            // The marker of the snapshot before must be gone before another engine is built: it would take that for
            // whole.
            if (!installer.finish(environment.logFirstIndex())) {
                throw new IOException("the WAL has not been reset after the previous snapshot yet");
            }
            PreparedSnapshot built;
            try (DiskFile opened = files.read(transfer.file())) {
                built = builder.build(opened, transfer.fromMemberId(), header.leaderTerm(), installer.walId());
            }
            LOG.info(
                    "snapshot built: index={} term={} revision={} keys={}",
                    header.index(),
                    header.term(),
                    built.keySpace().revision(),
                    built.keySpace().keys());
            synchronized (this) {
                prepared = built;
                enter(Stage.READY);
            }
            announce(built);
        } catch (SnapshotDamagedException e) {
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
            // Until then the leader is told that this member is busy, so that trying again does not become a loop.
            worker.executeAfter(FAILURE_PAUSE_NANOS, () -> enter(Stage.IDLE));
        } catch (RejectedExecutionException e) {
            LOG.debug("stopped while a snapshot was being taken");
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

    // ---- every second ----

    /** Whether the engine was damaged, and the one in its place does not have everything yet. */
    public boolean isRebuilding() {
        return installer.isRebuilding();
    }

    /** At start: keeps a copy of the WAL for the operator. */
    public void keepWal() throws IOException {
        installer.keepWal();
    }

    /** The same for a WAL that ends before the backend. */
    public void keepOutrunWal() throws IOException {
        installer.keepOutrunWal();
    }

    /** Whether another voter has the data too. Any thread. */
    public boolean isReplaceable() {
        return installer.isReplaceable();
    }

    /**
     * Announces again what the raft loop may not have heard of, and deletes files that are of no use any more. To be called
     * every second or so, by any thread.
     */
    public void tick() {
        later(this::announceAndClean);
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
            // The raft loop's inbox may have been full.
            announce(waiting);
        }
        try {
            files.deleteLeftOvers(applied);
            if (installer.finish(environment.logFirstIndex()) && environment.isWhole()) {
                installer.whole();
            }
        } catch (IOException e) {
            LOG.warn("cannot delete leftover snapshot files yet: {}", e.getMessage());
        }
    }

    /** At start: a snapshot that was put in place and that the log may not know of. */
    public @Nullable AppliedPosition aheadOfLog() {
        return installer.unfinished();
    }

    // ---- on the apply loop ----

    /**
     * The snapshot that was announced with this index and term, to be installed.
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

    /** Puts its engine in place of the one in use. */
    public EngineReplacement replacement(PreparedSnapshot snapshot) {
        return installer.replacementAt(snapshot.position());
    }

    /** The snapshot that was taken is in use now. Does not block. */
    public void installed() {
        IncomingFile done;
        synchronized (this) {
            done = incoming;
            incoming = null;
            prepared = null;
            enter(Stage.IDLE);
        }
        if (done != null) {
            later(() -> discard(done));
        }
    }
}
