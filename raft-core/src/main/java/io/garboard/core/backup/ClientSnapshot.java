package io.garboard.core.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.bolt.BoltWriter;
import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.LoadedKeySpace;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.service.SnapshotInfo;
import io.garboard.core.service.SnapshotStream;
import io.garboard.core.storage.BackendView;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.UncheckedBackendFailure;
import io.garboard.core.task.HeapLimit;
import io.garboard.core.task.Supervisor;
import io.garboard.core.task.Worker;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.garboard.spi.storage.ReadView;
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
 * Streams one snapshot to a client as etcd does: the database page by page, then its SHA-256.
 *
 * <p>One backend view is read twice, first only to count the pages, because the first page holds that count. The worker
 * pauses while {@link #QUEUED_BYTES_MAX} are queued, so a slow client costs no thread and little memory. However, the
 * backend cannot reuse the view's space meanwhile.
 *
 * <p>One task at a time runs on the worker, and only that task reads the view. This object's lock publishes the read
 * state to the next task.
 *
 * <p>Source: etcd's {@code server/etcdserver/api/v3rpc/maintenance.go}.
 */
final class ClientSnapshot implements SnapshotStream {

    private static final Logger LOG = LoggerFactory.getLogger(ClientSnapshot.class);

    private static final int CHUNK_BYTES = 32 * BoltWriter.PAGE_BYTES;
    /** In bytes, since a large row makes a chunk of its own size. */
    private static final long QUEUED_BYTES_MAX = Math.min(2 << 20, HeapLimit.SNAPSHOT_QUEUE.value());

    /** The most rows in one task on the worker: about a millisecond's worth, so that other tasks get to run. */
    private static final int ROWS_PER_TURN = 1024;

    private static final int TURN_BYTES = 4 * CHUNK_BYTES;
    /**
     * How long the next read task is delayed for each log entry applied since the previous task. The snapshot thus
     * yields to heavy write load, where an entry holds about a millisecond of writes, but rarely pauses otherwise.
     */
    private static final long PAUSE_NANOS_PER_ENTRY = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(5);
    /** How often to check whether the backend has committed the entries that the snapshot must include. */
    private static final long COMMIT_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /** How long a client may go without polling. The snapshot's open view keeps the backend from reusing space. */
    private static final int IDLE_SECONDS_MAX = 600;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final BufferedStorage storage;
    private final Worker worker;
    private final FaultHandler faults;
    private final LongSupplier appliedIndex;
    /** The snapshot must include all log entries up to this index. */
    private final long requiredIndex;

    private final long afterRevision;
    private final String storageVersion;
    private final Runnable onReady;
    private final Consumer<ClientSnapshot> onEnd;

    /** One pass over the view. The first pass only counts the pages, and the second writes them. */
    private record Reading(BackendView view, StateCopy rows, BoltWriter writer) {}

    private @Nullable Reading reading;
    private final PageChunker chunker = new PageChunker(CHUNK_BYTES, this::send);
    private long leftBytes;
    private long compactRevision;
    private long awaitedCompaction = Long.MAX_VALUE;

    // Guarded by this.
    private final ArrayDeque<SnapshotResponse> ready = new ArrayDeque<>();
    private long readyBytes;
    private boolean working;
    /** Whether a read task is scheduled but has not started yet. */
    private boolean scheduled;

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
        // A write may be acknowledged before appliedIndex reaches its entry, so also use the storage's index.
        this.requiredIndex = Math.max(indexBefore, storage.applied().index());
        this.afterRevision = afterRevision;
        this.storageVersion = storageVersion;
        this.onReady = onReady;
        this.onEnd = onEnd;
    }

    void start() {
        scheduleRead();
    }

    // ---- for the client ----

    @Override
    public @Nullable SnapshotResponse poll() {
        SnapshotResponse next;
        synchronized (this) {
            next = ready.pollFirst();
            readyBytes -= next == null ? 0 : next.getBlob().size();
            idleSeconds = 0;
        }
        scheduleRead();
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

    /** Closes the stream. If {@code why} is not null, reports it to a client that has not yet taken all chunks. */
    void end(@Nullable EtcdError why) {
        boolean notifyClient;
        synchronized (this) {
            notifyClient = why != null && !closed && !isComplete();
            closed = true;
            failure = notifyClient ? why : failure;
            ready.clear();
            if (!working) {
                release();
            }
        }
        if (notifyClient) {
            onReady.run();
        }
    }

    // ---- on the worker ----

    /** Schedules a read task if the queue is at most half full, with a delay if entries were applied meanwhile. */
    private void scheduleRead() {
        long index = appliedIndex.getAsLong();
        long pauseNanos;
        synchronized (this) {
            if (working || scheduled || closed || allRead || readyBytes > QUEUED_BYTES_MAX / 2) {
                return;
            }
            scheduled = true;
            pauseNanos = Math.min(PAUSE_NANOS_MAX, (index - indexBefore) * PAUSE_NANOS_PER_ENTRY);
            indexBefore = index;
        }
        if (pauseNanos > 0) {
            worker.executeAfter(pauseNanos, this::runScheduledRead);
            return;
        }
        try {
            worker.execute(this::runScheduledRead);
        } catch (RejectedExecutionException _) {
            end(EtcdError.STOPPED);
        }
    }

    private void runScheduledRead() {
        synchronized (this) {
            scheduled = false;
            if (closed) {
                return;
            }
            working = true;
        }
        read();
    }

    /** Marks the read task as finished, and closes the view if it is no longer needed. */
    private synchronized void finishTask() {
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
                // A failure to close the view does not invalidate the data already read.
                Supervisor.logRequestFailure(e.thrown());
            }
            reading = null;
        }
        onEnd.accept(this);
    }

    private void read() {
        EtcdError error = null;
        boolean hasMore = false;
        try {
            if (reading == null && !open()) {
                worker.executeAfter(COMMIT_POLL_NANOS, this::read);
                return;
            }
            if (afterRevision > 0 && compactRevision > afterRevision) {
                error = EtcdError.COMPACTED;
            } else {
                hasMore = reading != null && readOneTurn(reading);
            }
        } catch (StorageException e) {
            LOG.error("failed to send snapshot to client: {}", e.getMessage());
            error = EtcdError.STOPPED;
            if (e.kind() == StorageException.Kind.CORRUPT && !(e.getCause() instanceof UncheckedBackendFailure)) {
                faults.halt("the backend failed in a read: " + e.getMessage(), e);
            }
        } catch (BackendReplacedException _) {
            error = EtcdError.STOPPED;
        } catch (IOException | RuntimeException | Error e) {
            LOG.error("failed to send snapshot to client", e);
            error = EtcdError.STOPPED;
        }
        finishTask();
        if (error != null) {
            end(error);
            return;
        }
        if (hasMore) {
            scheduleRead();
        }
        onReady.run();
    }

    /** Thrown to abort a read when the backend is being replaced. The replacement waits for all views to close. */
    private static final class BackendReplacedException extends IOException {
        private static final long serialVersionUID = 1;
    }

    /** Opens the view and returns true, or requests a commit and returns false if the backend is still behind. */
    private boolean open() throws StorageException, IOException {
        if (storage.committed().index() < requiredIndex && !isClosed()) {
            storage.requestCommit(requiredIndex);
            return false;
        }
        BackendView opened = storage.openBackendView();
        reading = begin(opened, BoltWriter.measure());
        compactRevision = LoadedKeySpace.scheduledCompactRevision(opened.view());
        if (mayHaveSkippedRows(opened.view())) {
            reading = null;
            opened.close();
            storage.requestCommit(appliedIndex.getAsLong() + 1);
            return false;
        }
        worker.executeAfter(SECOND_NANOS, this::abortIfIdleOrBlocking);
        return true;
    }

    /**
     * Whether the view may still have rows in clear. A re-encryption skips the rows that the leader has compacted, and
     * another member deletes them later. Only the compaction in the first view counts, so that the wait ends.
     */
    private boolean mayHaveSkippedRows(ReadView view) throws StorageException, IOException {
        awaitedCompaction = Math.min(awaitedCompaction, compactRevision);
        return afterRevision == 0
                && !isClosed()
                && LoadedKeySpace.finishedCompactRevision(view) < awaitedCompaction
                && SnapshotInfoReader.encryption(view).getReencryption().getComplete();
    }

    private Reading begin(BackendView view, BoltWriter writer) {
        return new Reading(view, new StateCopy(view.view(), writer, afterRevision), writer);
    }

    /** Runs every second. Aborts the stream if the client has timed out or the view blocks a backend replacement. */
    private void abortIfIdleOrBlocking() {
        Reading now = reading;
        boolean isAwaited = now != null && now.view.isReplacementPending();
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
            worker.executeAfter(SECOND_NANOS, this::abortIfIdleOrBlocking);
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /** Copies a limited number of rows. Returns false if the queue is full, all is read, or the stream is closed. */
    private boolean readOneTurn(Reading now) throws StorageException, IOException {
        long endBytes = now.rows.copiedBytes() + TURN_BYTES;
        for (int i = 0; i < ROWS_PER_TURN && now.rows.copiedBytes() < endBytes && !isClosed(); i++) {
            if (now.view.isReplacementPending()) {
                throw new BackendReplacedException();
            }
            if (isQueueFull()) {
                return false;
            }
            // One row at a time, since each can add megabytes to the queue.
            if (!now.rows.copy(1)) {
                boolean hasMore = now.writer.isMeasuring();
                long pages = now.writer.finish();
                if (hasMore) {
                    beginPages(now, pages);
                } else {
                    finish();
                }
                return hasMore;
            }
        }
        return !isClosed();
    }

    private synchronized boolean isQueueFull() {
        return readyBytes >= QUEUED_BYTES_MAX;
    }

    /** Starts the second pass, which writes the pages, now that the first pass has counted them. */
    private void beginPages(Reading measured, long pages) throws StorageException, IOException {
        leftBytes = pages * BoltWriter.PAGE_BYTES;
        SnapshotInfo read = SnapshotInfoReader.read(measured.view);
        synchronized (this) {
            info = read;
            // The last row can be older than the compaction, if that removed newer tombstones.
            revision = Math.max(measured.rows.lastRevision(), compactRevision);
        }
        LOG.atLevel(afterRevision == 0 ? Level.INFO : Level.DEBUG)
                .log(
                        "sending a snapshot to a client: index={} sizeBytes={}",
                        measured.view.applied().index(),
                        leftBytes);
        reading = begin(measured.view, BoltWriter.write(chunker, pages));
    }

    private void finish() throws IOException {
        SnapshotResponse digest = SnapshotResponse.newBuilder()
                .setVersion(storageVersion)
                .setBlob(ByteString.copyFrom(chunker.finish()))
                .build();
        synchronized (this) {
            enqueue(digest);
            allRead = true;
        }
    }

    private void send(ByteBuffer chunk) {
        leftBytes -= chunk.remaining();
        SnapshotResponse response = SnapshotResponse.newBuilder()
                .setVersion(storageVersion)
                .setRemainingBytes(leftBytes)
                .setBlob(UnsafeByteOperations.unsafeWrap(chunk))
                .build();
        enqueue(response);
    }

    private synchronized void enqueue(SnapshotResponse response) {
        ready.add(response);
        readyBytes += response.getBlob().size();
    }
}
