package com.example.garboard.rocksdb;

import io.garboard.spi.storage.FileFailures;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Translates RocksDB's errors, and rejects calls after close, when using a freed handle would crash the process. */
final class NativeCalls {

    interface Call<T extends @Nullable Object> {
        T call() throws RocksDBException, IOException, StorageException;
    }

    interface Action {
        void run() throws RocksDBException, IOException, StorageException;
    }

    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Path directory;

    NativeCalls(Path directory) {
        this.directory = directory;
    }

    <T extends @Nullable Object> T call(Call<T> call) throws StorageException {
        lock.readLock().lock();
        try {
            if (isClosed()) {
                throw new IllegalStateException("the storage is closed");
            }
            return call.call();
        } catch (RocksDBException | IOException e) {
            throw translate(e);
        } finally {
            lock.readLock().unlock();
        }
    }

    void run(Action action) throws StorageException {
        call(() -> {
            action.run();
            return true;
        });
    }

    /** Frees a native handle. Does nothing if the storage is closed, since closing frees all handles. */
    void release(Runnable release) {
        lock.readLock().lock();
        try {
            if (!isClosed()) {
                release.run();
            }
        } finally {
            lock.readLock().unlock();
        }
    }

    boolean isClosed() {
        return closed.get();
    }

    /** Rejects new calls, waits for running ones, and then runs {@code last}, once. */
    void close(Action last) throws StorageException {
        if (closed.getAndSet(true)) {
            return;
        }
        lock.writeLock().lock();
        try {
            last.run();
        } catch (RocksDBException | IOException e) {
            throw translate(e);
        } finally {
            lock.writeLock().unlock();
        }
    }

    StorageException translate(Throwable error) {
        String what = "RocksDB failed in " + directory;
        if (error instanceof IOException e) {
            return FileFailures.of(e, what, directory);
        }
        Status status = error instanceof RocksDBException e ? e.getStatus() : null;
        if (status != null && status.getCode() == Status.Code.IOError) {
            return FileFailures.of(new IOException(error.getMessage(), error), what, directory);
        }
        String message = what + ": " + error.getMessage();
        return status != null && status.getCode() == Status.Code.Corruption
                ? StorageException.damage(message + ": restore from a backup or another member", error)
                : new StorageException(Kind.CORRUPT, message, error);
    }
}
