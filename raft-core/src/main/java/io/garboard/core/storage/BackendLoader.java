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
 * Bulk-loads rows into an empty backend. One batch can be committed while the next is assembled.
 *
 * <p>Confined to one thread; commits run on the executor. Do not close the backend before {@link #finish} or
 * {@link #abandon} has returned.
 */
public final class BackendLoader {

    private static final int BATCH_ROWS = 10_000;

    /** The size at which a batch is committed. Three times this size must fit into half of a restore's heap budget. */
    private static final long BATCH_BYTES = Math.min(8L << 20, HeapBudget.restoreBytes() / 6);

    private final StateMachineStorage backend;
    private final Executor commits;
    private WriteBatch batch = new WriteBatch();
    private CompletableFuture<Void> committed = CompletableFuture.completedFuture(null);

    /** Creates a loader. {@code commits} runs one task at a time; {@code Runnable::run} commits synchronously. */
    public BackendLoader(StateMachineStorage backend, Executor commits) {
        this.backend = backend;
        this.commits = commits;
    }

    /** Wraps a backend failure as an {@link IOException}, so that it can pass through code that reads a file. */
    public static final class BackendFailure extends IOException {
        private static final long serialVersionUID = 1;

        private final StorageException failure;

        private BackendFailure(StorageException failure) {
            super(failure);
            this.failure = failure;
        }

        public StorageException failure() {
            return failure;
        }
    }

    /** Adds a row. Keys in ascending order load fastest, and fill the backend's pages. */
    public void put(Table table, byte[] key, byte[] value) throws BackendFailure {
        batch.put(table, key, value);
        commitIfFull();
    }

    private void commitIfFull() throws BackendFailure {
        if (batch.size() >= BATCH_ROWS || batch.sizeBytes() >= BATCH_BYTES) {
            try {
                commit();
            } catch (StorageException e) {
                throw new BackendFailure(e);
            }
        }
    }

    /** Commits the remaining rows, and fsyncs the backend. */
    public void finish() throws StorageException {
        commit();
        await();
        backend.sync();
    }

    /** Cancels the load. Waits for a running commit to end, and ignores its result. */
    public void abandon() {
        committed.exceptionally(_ -> null).join();
    }

    private void commit() throws StorageException {
        await();
        WriteBatch full = batch;
        batch = new WriteBatch();
        committed = CompletableFuture.runAsync(
                () -> {
                    try {
                        DirectCommits.commit(backend, full);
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
