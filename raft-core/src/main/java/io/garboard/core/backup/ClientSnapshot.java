package io.garboard.core.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.bolt.BoltWriter;
import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.LoadedKeySpace;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.service.SnapshotInfo;
import io.garboard.core.service.SnapshotStream;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.EngineView;
import io.garboard.core.storage.UncheckedBackendFailure;
import io.garboard.core.task.Supervisor;
import io.garboard.core.task.Worker;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One snapshot on its way to a client: the database page by page, then its SHA-256, as etcd sends it.
 *
 * <p>All of it is read from one view of the engine, twice: the first page says how many there are. The worker reads on
 * while less than some pieces wait to be taken, so a slow client costs no thread and little memory; but the engine
 * keeps what the view shows.
 *
 * <p>One task at a time runs on the worker, and only it touches what is being read; the lock hands it on to the next.
 *
 * <p>Source: etcd's {@code server/etcdserver/api/v3rpc/maintenance.go}.
 */
final class ClientSnapshot implements SnapshotStream {

    private static final Logger LOG = LoggerFactory.getLogger(ClientSnapshot.class);

    private static final int PIECE_BYTES = 32 * BoltWriter.PAGE_BYTES;
    private static final int PIECES_MAX = 16;
    private static final int ROWS_A_STEP = 8;
    /** What is read at a stretch: about a millisecond's work, since others have something to do. */
    private static final int STEPS_A_TURN = 128;

    private static final int TURN_BYTES = 4 * PIECE_BYTES;
    /**
     * Between turns, for each entry that was applied meanwhile. Under load, an entry has the writes of about a millisecond;
     * whoever writes only now and then is not disturbed.
     */
    private static final long REST_NANOS_AN_ENTRY = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long REST_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);
    /** How often to check whether the requested commit is done. */
    private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /** Whoever takes nothing for so long is not going to; and what a view shows, the engine cannot use again. */
    private static final int IDLE_SECONDS_MAX = 600;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final BufferedStorage storage;
    private final Worker worker;
    private final FaultHandler faults;
    private final LongSupplier appliedIndex;
    /** Which entries it must include. */
    private final long firstIndex;

    private final long afterRevision;
    private final String storageVersion;
    private final Runnable onReady;
    private final Consumer<ClientSnapshot> onEnd;

    /** What is being read: into a writer that measures, first, which tells how many pages there are. */
    private record Reading(EngineView view, StateCopy rows, BoltWriter writer) {}

    private @Nullable Reading reading;
    private final PagePieces pieces = new PagePieces(PIECE_BYTES, this::send);
    private long leftBytes;
    private long compactRevision;

    // Guarded by this.
    private final ArrayDeque<SnapshotResponse> ready = new ArrayDeque<>();
    private boolean working;
    /** Whether a task is going to go on, and nothing is read until then. */
    private boolean resting;

    private long indexBefore;
    private int idleSeconds;

    private boolean allRead;
    private boolean closed;
    private @Nullable EtcdError failure;
    private long revision;
    private @Nullable SnapshotInfo info;

    ClientSnapshot(
            BufferedStorage storage,
            Worker worker,
            FaultHandler faults,
            LongSupplier appliedIndex,
            long afterRevision,
            String storageVersion,
            Runnable onReady,
            Consumer<ClientSnapshot> onEnd) {
        this.storage = storage;
        this.worker = worker;
        this.faults = faults;
        this.appliedIndex = appliedIndex;
        this.indexBefore = appliedIndex.getAsLong();
        // A write is acknowledged before its index is published.
        this.firstIndex = Math.max(indexBefore, storage.applied().index());
        this.afterRevision = afterRevision;
        this.storageVersion = storageVersion;
        this.onReady = onReady;
        this.onEnd = onEnd;
    }

    void start() {
        readOn();
    }

    // ---- for the client ----

    @Override
    public @Nullable SnapshotResponse poll() {
        SnapshotResponse next;
        synchronized (this) {
            next = ready.pollFirst();
            idleSeconds = 0;
        }
        readOn();
        return next;
    }

    @Override
    public synchronized long revision() {
        return revision;
    }

    @Override
    public synchronized @Nullable SnapshotInfo info() {
        return info;
    }

    @Override
    public synchronized boolean isComplete() {
        return allRead && ready.isEmpty() && failure == null;
    }

    @Override
    public synchronized @Nullable EtcdError failure() {
        return failure;
    }

    @Override
    public void close() {
        end(null);
    }

    /** Breaks it off, unless it has ended. */
    void end(@Nullable EtcdError why) {
        boolean tell;
        synchronized (this) {
            tell = why != null && !closed && !isComplete();
            closed = true;
            failure = tell ? why : failure;
            ready.clear();
            if (!working) {
                release();
            }
        }
        if (tell) {
            onReady.run();
        }
    }

    // ---- on the worker ----

    /** Has the worker read on if there is room for it, and after a while if others write. */
    private void readOn() {
        long index = appliedIndex.getAsLong();
        long restNanos;
        synchronized (this) {
            if (working || resting || closed || allRead || ready.size() > PIECES_MAX / 2) {
                return;
            }
            resting = true;
            restNanos = Math.min(REST_NANOS_MAX, (index - indexBefore) * REST_NANOS_AN_ENTRY);
            indexBefore = index;
        }
        if (restNanos > 0) {
            worker.executeAfter(restNanos, this::goOn);
            return;
        }
        try {
            worker.execute(this::goOn);
        } catch (RejectedExecutionException e) {
            end(EtcdError.STOPPED);
        }
    }

    private void goOn() {
        synchronized (this) {
            resting = false;
            if (closed) {
                return;
            }
            working = true;
        }
        read();
    }

    /** The task has ended; what it read from is closed if that is not needed any more. */
    private synchronized void stopped() {
        working = false;
        if (closed || allRead) {
            release();
        }
    }

    private void release() {
        if (reading != null) {
            try {
                reading.view.close();
            } catch (UncheckedBackendFailure e) {
                // What has been read is still good.
                Supervisor.logRequestFailure(e.thrown());
            }
            reading = null;
        }
        onEnd.accept(this);
    }

    private void read() {
        EtcdError error = null;
        boolean isMore = false;
        try {
            if (reading == null && !open()) {
                worker.executeAfter(LOOK_AGAIN_NANOS, this::read);
                return;
            }
            if (afterRevision > 0 && compactRevision > afterRevision) {
                error = EtcdError.COMPACTED;
            } else {
                isMore = reading != null && readOneTurn(reading);
            }
        } catch (StorageException e) {
            LOG.error("failed to send snapshot to client: {}", e.getMessage());
            error = EtcdError.STOPPED;
            if (e.kind() == StorageException.Kind.CORRUPT && !(e.getCause() instanceof UncheckedBackendFailure)) {
                faults.halt("the backend failed in a read: " + e.getMessage(), e);
            }
        } catch (EngineReplacedException e) {
            error = EtcdError.STOPPED;
        } catch (IOException | RuntimeException | Error e) {
            LOG.error("failed to send snapshot to client", e);
            error = EtcdError.STOPPED;
        }
        stopped();
        if (error != null) {
            end(error);
            return;
        }
        if (isMore) {
            readOn();
        }
        onReady.run();
    }

    /** Another engine is about to take this one's place, and waits for the view. */
    private static final class EngineReplacedException extends IOException {
        private static final long serialVersionUID = 1;
    }

    /** Returns whether the engine has everything that the snapshot must include. */
    private boolean open() throws StorageException {
        if (storage.committed().index() < firstIndex && !isClosed()) {
            storage.requestCommit(firstIndex);
            return false;
        }
        EngineView opened = storage.openEngineView();
        reading = begin(opened, BoltWriter.measure());
        compactRevision = LoadedKeySpace.scheduledCompactRevision(opened.view());
        worker.executeAfter(SECOND_NANOS, this::watch);
        return true;
    }

    private Reading begin(EngineView view, BoltWriter writer) {
        return new Reading(view, new StateCopy(view.view(), writer, afterRevision), writer);
    }

    /** While a client takes nothing, nobody else looks whether the view is in somebody's way. */
    private void watch() {
        Reading now = reading;
        boolean isAwaited = now != null && now.view.isAwaited();
        synchronized (this) {
            if (closed || allRead) {
                return;
            }
            idleSeconds++;
            isAwaited |= idleSeconds > IDLE_SECONDS_MAX;
        }
        if (isAwaited) {
            end(EtcdError.STOPPED);
        } else {
            worker.executeAfter(SECOND_NANOS, this::watch);
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /** Returns whether there is more to be read at once: not if enough is ready, or all has been read. */
    private boolean readOneTurn(Reading now) throws StorageException, IOException {
        long endBytes = now.rows.copiedBytes() + TURN_BYTES;
        for (int i = 0; i < STEPS_A_TURN && now.rows.copiedBytes() < endBytes && !isClosed(); i++) {
            if (now.view.isAwaited()) {
                throw new EngineReplacedException();
            }
            if (isEnoughReady()) {
                return false;
            }
            if (!now.rows.copy(ROWS_A_STEP)) {
                boolean isMore = now.writer.isMeasuring();
                long pages = now.writer.finish();
                if (isMore) {
                    beginPages(now, pages);
                } else {
                    finish();
                }
                return isMore;
            }
        }
        return !isClosed();
    }

    private synchronized boolean isEnoughReady() {
        return ready.size() >= PIECES_MAX;
    }

    /** The first page can be written: how many there are is known now. */
    private void beginPages(Reading measured, long pages) throws StorageException, IOException {
        leftBytes = pages * BoltWriter.PAGE_BYTES;
        SnapshotInfo read = SnapshotInfoReader.read(measured.view);
        synchronized (this) {
            info = read;
            // The newest rows may be deletions that a compaction took.
            revision = Math.max(measured.rows.lastRevision(), compactRevision);
        }
        LOG.atLevel(afterRevision == 0 ? Level.INFO : Level.DEBUG)
                .log(
                        "sending a snapshot to a client: index={} sizeBytes={}",
                        measured.view.applied().index(),
                        leftBytes);
        reading = begin(measured.view, BoltWriter.write(pieces, pages));
    }

    private void finish() throws IOException {
        SnapshotResponse digest = SnapshotResponse.newBuilder()
                .setVersion(storageVersion)
                .setBlob(ByteString.copyFrom(pieces.finish()))
                .build();
        synchronized (this) {
            ready.add(digest);
            allRead = true;
        }
    }

    private void send(ByteBuffer piece) {
        leftBytes -= piece.remaining();
        SnapshotResponse response = SnapshotResponse.newBuilder()
                .setVersion(storageVersion)
                .setRemainingBytes(leftBytes)
                .setBlob(UnsafeByteOperations.unsafeWrap(piece))
                .build();
        synchronized (this) {
            ready.add(response);
        }
    }
}
