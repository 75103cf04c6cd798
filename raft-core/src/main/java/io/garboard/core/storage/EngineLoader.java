package io.garboard.core.storage;

import io.garboard.core.task.HeapBudget;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Fills an engine that is empty with rows from elsewhere, in batches: the engine may take one while the next is put
 * together.
 *
 * <p>Confined to one thread, and the executor's. The engine must not be closed before {@link #finish} has returned, or
 * {@link #abandon}.
 */
public final class EngineLoader {

    private static final int BATCH_ROWS = 10_000;

    /** Three copies of a batch can be on the heap, in half of a restore's share. */
    private static final long BATCH_BYTES = Math.min(8L << 20, HeapBudget.restoreBytes() / 6);

    private final StateMachineStorage engine;
    private final Executor commits;
    private WriteBatch batch = new WriteBatch();
    private CompletableFuture<Void> committed = CompletableFuture.completedFuture(null);

    /** {@code commits} runs one task at a time; {@code Runnable::run} does all in one thread. */
    public EngineLoader(StateMachineStorage engine, Executor commits) {
        this.engine = engine;
        this.commits = commits;
    }

    /** A failure of the engine, for callers who read rows from a file at the same time. */
    public static final class EngineFailure extends IOException {
        private static final long serialVersionUID = 1;

        private final StorageException failure;

        private EngineFailure(StorageException failure) {
            super(failure);
            this.failure = failure;
        }

        public StorageException failure() {
            return failure;
        }
    }

    /** Adds a row. Keys of a table ascend. */
    public void put(Table table, byte[] key, byte[] value) throws EngineFailure {
        batch.put(table, key, value);
        commitIfFull();
    }

    private void commitIfFull() throws EngineFailure {
        if (batch.size() >= BATCH_ROWS || batch.sizeBytes() >= BATCH_BYTES) {
            try {
                commit();
            } catch (StorageException e) {
                throw new EngineFailure(e);
            }
        }
    }

    /** Everything is on disk when it returns. */
    public void finish() throws StorageException {
        commit();
        await();
        engine.sync();
    }

    /** There will be no more rows; nothing is under way any more when it returns. */
    public void abandon() {
        committed.exceptionally(failure -> null).join();
    }

    private void commit() throws StorageException {
        await();
        WriteBatch full = batch;
        batch = new WriteBatch();
        committed = CompletableFuture.runAsync(
                () -> {
                    try {
                        DirectCommits.commit(engine, full);
                    } catch (StorageException e) {
                        throw new CompletionException(e);
                    }
                },
                commits);
    }

    private void await() throws StorageException {
        try {
            committed.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof StorageException failure) {
                throw failure;
            }
            throw e;
        }
    }
}
