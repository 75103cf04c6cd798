package io.garboard.core.storage;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The member's rows: written into a live batch in memory, readable at once, committed to the engine in batches behind
 * the log.
 *
 * <h2>Threads</h2>
 * The methods of {@link RowWriter}, {@link #applied}, {@link #rotate}, {@link #rotateIfFull}, {@link #rotateIfIdle} and
 * {@link #flush} are confined to the apply loop. Reading, the figures and {@link #reclaimSpace} are for
 * any thread (the last: one at a time). Commits run on the {@link EngineCommitLoop}.
 *
 * <h2>When rows go down</h2>
 * The caller calls {@link #rotateIfFull} after every batch of commands and {@link #rotateIfIdle} when a commit
 * is due. When {@link BufferLimits#frozenMax} batches of rows wait already, there is no {@link #hasRoom} until the engine
 * has taken one: that is the back-pressure which bounds the memory of pending rows. Nothing here waits for the engine,
 * which may be full.
 */
public final class BufferedStorage implements RowWriter, AutoCloseable {

    private final EngineLock engineLock;
    private final EngineCommitLoop commits;
    private final PendingRows pending;
    private final AtomicLong requestedIndex = new AtomicLong();
    private volatile long durableIndex;
    private volatile long walIndex = Long.MAX_VALUE;
    /** Raised when another engine is put in place: what was to be committed to the old one is not any more. */
    private volatile int engineNumber;

    /**
     * Opens the buffer over an engine whose tables are {@link Tables#ALL}; reads where it stands and forces it, so that
     * {@link #durableIndex} is right from the start.
     */
    public BufferedStorage(StateMachineStorage engine, BufferLimits limits, EngineCommitLoop commits)
            throws StorageException {
        this.engineLock = new EngineLock(engine);
        this.commits = commits;
        try (ReadView view = engine.openReadView()) {
            this.pending = new PendingRows(limits, AppliedPosition.of(view), VerifiedStorage.rowBytes(engine));
        }
        engine.sync();
        durableIndex = pending.committed().index();
    }

    @Override
    public void put(Table table, byte[] key, byte[] value) {
        pending.live().put(table, key, value);
    }

    @Override
    public void delete(Table table, byte[] key) {
        pending.live().delete(table, key);
    }

    /** Everything up to this entry is in the rows written so far; it is committed with them. */
    public void applied(long index, long term) {
        pending.applied(new AppliedPosition(index, term));
    }

    /** The last entry whose rows are written. Any thread. */
    public AppliedPosition applied() {
        return pending.applied();
    }

    /** The last entry whose rows the engine has. Any thread. */
    public AppliedPosition committed() {
        return pending.committed();
    }

    /** Asks the apply loop to commit the entries up to {@code index} without waiting for the commit interval. Any thread. */
    public void requestCommit(long index) {
        requestedIndex.accumulateAndGet(index, Math::max);
    }

    public boolean isCommitRequested() {
        return requestedIndex.get() > pending.committed().index();
    }

    /** Whether the live batch changes anything but keys and leases. Apply loop. */
    public boolean hasPendingMetadata() {
        return pending.hasLiveMetadata();
    }

    /** The last entry whose rows survive a crash of the machine: the log is needed only after it. Any thread. */
    public long durableIndex() {
        return durableIndex;
    }

    /** Rows of later entries stay pending until the WAL has these too. Any thread. */
    public void walDurable(long index) {
        walIndex = index;
    }

    /** Whether more should be written now. Apply loop. */
    public boolean hasRoom() {
        return pending.hasRoom();
    }

    /**
     * Whether a compaction may delete more. While the engine is busy it only keeps pace with the writes, which need the room. Apply
     * loop.
     */
    public boolean hasRoomForCompaction() {
        return pending.isOnlyLive() || pending.hasFewDeletions();
    }

    /** Whether the engine has refused what waits, rather than being slow. Any thread. */
    public boolean isRefused() {
        return commits.isRefused();
    }

    /** The engine's error while it {@link #isRefused}, otherwise empty. Any thread. */
    public String refusal() {
        return commits.refusal();
    }

    /** Whether the live batch has reached a limit. Apply loop. */
    public boolean isFull() {
        return pending.isLiveFull();
    }

    /** Freezes the live batch if it has reached a limit; returns whether it had. */
    public boolean rotateIfFull() throws StorageException {
        boolean full = pending.isLiveFull();
        if (full) {
            rotate();
        }
        return full;
    }

    /** Freezes the live batch if it holds anything and the engine is idle; returns whether it did. */
    public boolean rotateIfIdle() throws StorageException {
        boolean rotates = pending.isOnlyLive() && isDirty();
        if (rotates) {
            rotate();
        }
        return rotates;
    }

    /**
     * Freezes the live batch and hands it to the engine.
     *
     * @throws StorageException the failure that stopped the commits; nothing written from then on will last
     */
    public void rotate() throws StorageException {
        commits.submit(new Commit(pending.freeze()));
    }

    /** Whether anything has been written that the engine does not have yet. Apply loop. */
    public boolean isDirty() {
        return pending.isDirty();
    }

    /** On the commit loop. After a failure nothing more is tried: batches must not go down out of order. */
    private final class Commit implements EngineCommitLoop.Step {
        private final PendingRows.Batch frozen;
        private final int forEngine = engineNumber;
        private @Nullable WriteBatch batch;
        private long startNanos;
        private int attempts;

        Commit(PendingRows.Batch frozen) {
            this.frozen = frozen;
        }

        @Override
        public boolean run() {
            if (pending.failure() != null || forEngine != engineNumber) {
                return true;
            }
            if (frozen.applied.index() > walIndex) {
                if (!commits.isClosing()) {
                    return false;
                }
                end(new StorageException(
                        StorageException.Kind.TRANSIENT, "the WAL has not fsynced the last applied entries"));
                return true;
            }
            WriteBatch rows = batch;
            if (rows == null) {
                rows = frozen.toWriteBatch();
                batch = rows;
                startNanos = commits.nanoTime();
            }
            StorageException failed = commits.tryCommit(engineLock.engine(), rows);
            if (forEngine != engineNumber) {
                return true;
            }
            if (failed != null && commits.triesAgain(failed, ++attempts)) {
                return false;
            }
            commits.observe(startNanos);
            end(failed);
            return true;
        }

        private long engineBytes() {
            try {
                return VerifiedStorage.rowBytes(engineLock.engine());
            } catch (StorageException e) {
                // Errs on the full side until the next commit.
                return pending.usedBytes();
            }
        }

        private void end(@Nullable StorageException failed) {
            if (failed == null) {
                pending.removeCommitted(frozen, engineBytes());
            } else {
                pending.fail(failed);
            }
        }
    }

    /**
     * Hands everything written so far to the engine.
     *
     * @return completed with the applied position once the engine has it, or with the {@link StorageException} that
     *     stopped the commits
     */
    public CompletableFuture<AppliedPosition> flush() throws StorageException {
        if (isDirty()) {
            rotate();
        }
        CompletableFuture<AppliedPosition> done = new CompletableFuture<>();
        commits.submit(() -> complete(done));
        return done;
    }

    /**
     * Forces what has been committed to disk and raises {@link #durableIndex}. Any thread; what is pending is not waited
     * for: a caller that wants that flushes first.
     *
     * @return completed with the durable index
     */
    public CompletableFuture<AppliedPosition> sync() {
        CompletableFuture<AppliedPosition> done = new CompletableFuture<>();
        commits.submit(() -> {
            syncNow();
            return complete(done);
        });
        return done;
    }

    /** On the commit loop. An engine that is being replaced needs no force any more. */
    private void syncNow() {
        StateMachineStorage engine = engineLock.tryAcquire();
        if (engine == null) {
            return;
        }
        try {
            AppliedPosition position = pending.committed();
            StorageException failed = commits.sync(engine);
            if (failed == null) {
                durableIndex = position.index();
            } else {
                pending.fail(failed);
            }
        } finally {
            engineLock.release();
        }
    }

    /** The last thing that a step does. */
    private boolean complete(CompletableFuture<AppliedPosition> done) {
        StorageException failed = pending.failure();
        if (failed == null) {
            done.complete(pending.committed());
        } else {
            done.completeExceptionally(failed);
        }
        return true;
    }

    /** Opens a reader; close it soon. Any thread. */
    public RowReader read() {
        return new RowReader(engineLock, pending.batches(), false);
    }

    /** The same for committed commands, which cannot fail: it waits while the backend has no reader to spare. */
    public RowReader readWaiting() {
        return new RowReader(engineLock, pending.batches(), true);
    }

    /** How many readers use the engine now. Any thread. */
    public long openReaders() {
        return engineLock.users();
    }

    /** Runs a task that reads for long, after those given before. Any thread; dropped once the storage is closed. */
    public void executeInBackground(Runnable task) {
        commits.submitBackground(task);
    }

    /** The room that committed rows take. */
    public StorageSize size() throws StorageException {
        return engineLock.size();
    }

    /** The bytes of keys and values that wait to be committed. Any thread. */
    public long pendingBytes() {
        return pending.sizeBytes();
    }

    /** The bytes of all rows, pending ones included, whatever the engine makes of them. Cheap; any thread. */
    public long usedBytes() {
        return pending.usedBytes();
    }

    /** Opens a view of the engine for a long reading. Any thread; close it as soon as it {@link EngineView#isAwaited}. */
    public EngineView openEngineView() throws StorageException {
        return new EngineView(engineLock);
    }

    /**
     * See {@link StateMachineStorage#reclaimSpace(long, BooleanSupplier)}. It is broken off too when another engine is
     * about to take this one's place, and then begun again on that.
     */
    public long reclaimSpace(long stepBytesMax, BooleanSupplier stopping) throws StorageException {
        while (true) {
            StateMachineStorage engine = engineLock.acquire();
            try {
                long given = engine.reclaimSpace(stepBytesMax, () -> engineLock.isLocked() || stopping.getAsBoolean());
                if (given > 0 || !engineLock.isLocked() || stopping.getAsBoolean()) {
                    return given;
                }
            } finally {
                engineLock.release();
            }
        }
    }

    /** See {@link StateMachineStorage#rewrite}. Begun again if another engine takes this one's place. */
    public boolean rewrite(BooleanSupplier stopping) throws StorageException {
        while (true) {
            StateMachineStorage engine = engineLock.acquire();
            try {
                boolean rewritten = engine.rewrite(() -> engineLock.isLocked() || stopping.getAsBoolean());
                if (rewritten || !engineLock.isLocked() || stopping.getAsBoolean()) {
                    return rewritten;
                }
            } finally {
                engineLock.release();
            }
        }
    }

    /**
     * Puts another engine in the place of this one, and drops everything that is pending. Readers wait until {@code loaded}
     * has run: before it no reader sees a row of the other engine, after it all do. Waits for what is
     * being committed, for open readers and engine views. Confined to the apply loop, between batches.
     *
     * @param loaded switches over to what the other engine holds
     * @throws StorageException of the replacement: the member must stop, there is no engine any more
     */
    public void replaceEngine(EngineReplacement replacement, EngineContent loaded) throws StorageException {
        endCommits();
        engineLock.lock(commits.mayBeWaitedFor());
        boolean done = false;
        try {
            StateMachineStorage other = replacement.replace(engineLock.engine());
            try (ReadView view = other.openReadView()) {
                AppliedPosition position = AppliedPosition.of(view);
                engineLock.replace(other);
                pending.restart(position, VerifiedStorage.rowBytes(other));
                durableIndex = position.index();
                loaded.accept(view);
            }
            done = true;
        } finally {
            if (done) {
                engineLock.unlock();
            } else {
                engineLock.abandon();
            }
        }
    }

    /** Puts another engine in the place of the one in use. Called on the apply loop, while there are no readers. */
    @FunctionalInterface
    public interface EngineReplacement {

        /**
         * Closes {@code old} and opens the other.
         *
         * @return the other engine, with everything in it forced
         * @throws StorageException what is there now is unknown: the member stops, and its next start puts it in order
         */
        StateMachineStorage replace(StateMachineStorage old) throws StorageException;
    }

    /** Takes over what an engine holds, while there are no readers. */
    @FunctionalInterface
    public interface EngineContent {
        /** {@code view} is closed by the caller. */
        void accept(ReadView view) throws StorageException;
    }

    /** What is being committed comes to its end; what waits for it is dropped when its turn comes. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
    private void endCommits() {
        engineNumber++;
        CompletableFuture<Boolean> through = new CompletableFuture<>();
        commits.submit(() -> through.complete(true));
        if (commits.mayBeWaitedFor()) {
            through.join();
        } else {
            while (!through.isDone() && commits.help()) {
                // A step that waits to be tried again finds out by itself that it is not wanted any more.
            }
        }
    }

    /** Commits what is pending, stops the commit loop and closes the engine. Called once, after the apply loop ended. */
    @Override
    public void close() throws StorageException {
        close(engine -> {});
    }

    /**
     * The same.
     *
     * @param last gets the engine before it is closed, if it has taken everything
     */
    public void close(Consumer<StateMachineStorage> last) throws StorageException {
        commits.stopTryingAgain();
        try {
            if (isDirty()) {
                rotate();
            }
        } finally {
            commits.close();
            try (StateMachineStorage engine = engineLock.engine()) {
                if (pending.failure() == null) {
                    last.accept(engine);
                }
            }
        }
        StorageException failed = pending.failure();
        if (failed != null) {
            throw failed;
        }
    }
}
