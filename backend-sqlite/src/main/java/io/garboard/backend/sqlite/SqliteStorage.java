package io.garboard.backend.sqlite;

import io.garboard.spi.storage.DirectoryLock;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageFiles;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The SQLite backend, in WAL mode. A commit is appended to SQLite's WAL without an fsync. That file's checksums ensure
 * that a crash leaves a prefix of the committed batches.
 *
 * <p>Every write holds the commit lock, including a step of reclaiming space. Views never take it. The maintenance lock
 * serializes reclaiming and closing. Lock order: maintenance, commit.
 */
final class SqliteStorage implements StateMachineStorage {

    /** Above this size, SQLite's WAL is truncated explicitly. Overlapping views can keep SQLite from resetting it. */
    private static final long WAL_BYTES_MAX = 128L << 20;

    /** The most pages that one incremental vacuum frees, which bounds how long it blocks a commit. */
    private static final long VACUUM_PAGES_MAX = 256;

    private static final int CHECKPOINT_ATTEMPTS = 100;
    private static final long CHECKPOINT_PAUSE_NANOS = 200_000_000;

    private final StorageConfig config;
    private final SqliteOptions options;
    private final Database database;
    private final DirectoryLock directoryLock;
    private final List<TableRows> tables;
    private final ReaderPool readers;

    private final Object maintenanceLock = new Object();
    private final Object commitLock = new Object();
    private @Nullable Writer writer; // guarded by commitLock; null after a failure until the next use
    private long walBytesAllowed = WAL_BYTES_MAX; // guarded by commitLock

    /** Fails every later commit, so that a failure in a defragmentation stops the member too. */
    private @Nullable StorageException fsyncFailure; // guarded by commitLock

    private volatile StorageSize size = new StorageSize(0, 0);
    private volatile boolean closed;

    private SqliteStorage(StorageConfig config, SqliteOptions options, Database database, DirectoryLock directoryLock) {
        this.config = config;
        this.options = options;
        this.database = database;
        this.directoryLock = directoryLock;
        this.tables = config.tables().stream()
                .map(table -> new TableRows(table.name()))
                .toList();
        this.readers = new ReaderPool(database, options.maxReaders());
    }

    /** Opens the database in the configured directory. On success, the storage owns {@code directoryLock}. */
    static SqliteStorage open(StorageConfig config, SqliteOptions options, DirectoryLock directoryLock)
            throws StorageException {
        SqliteStorage storage = new SqliteStorage(config, options, Database.in(config.directory()), directoryLock);
        synchronized (storage.commitLock) {
            try {
                storage.size = storage.write(Writer::size);
            } catch (StorageException e) {
                storage.database.close();
                throw e;
            }
        }
        return storage;
    }

    @Override
    public void commit(WriteBatch batch) throws StorageException {
        synchronized (commitLock) {
            checkOpen();
            if (fsyncFailure != null) {
                throw fsyncFailure;
            }
            if (!batch.isEmpty()) {
                // The truncation comes first, because a commit that throws must have applied nothing.
                keepWalShort();
                size = write(writer -> writer.commit(batch, size));
                checkpointIfDue();
            }
        }
    }

    /** Follows a commit, so it throws only if an fsync fails. After other errors the pages stay in SQLite's WAL. */
    private void checkpointIfDue() throws StorageException {
        try {
            writer().checkpointIfDue();
        } catch (StorageException e) {
            if (SqliteFailures.isFailedFsync(e)) {
                throw failedFsync(database.file(), e);
            }
        }
    }

    private interface Work {
        StorageSize run(Writer writer) throws StorageException;
    }

    /** Runs {@code work} on the write connection. A failure closes the connection, which rolls back. */
    private StorageSize write(Work work) throws StorageException {
        boolean done = false;
        try {
            StorageSize after = work.run(writer());
            done = true;
            return after;
        } catch (StorageException e) {
            if (SqliteFailures.isFailedFsync(e)) {
                throw failedFsync(database.file(), e);
            }
            if (writer != null) {
                // Closing the last connection checkpoints, and SQLite would discard a failure of that fsync.
                fsyncWal();
            }
            throw e;
        } finally {
            if (!done) {
                closeWriter();
            }
        }
    }

    private Writer writer() throws StorageException {
        Writer open = writer;
        if (open == null) {
            try {
                open = Writer.open(database, tables, options.maxSizeBytes());
                writer = open;
            } catch (SQLException e) {
                throw SqliteFailures.ofOpening(e, database);
            } catch (IOException e) {
                throw SqliteFailures.of(e, "open", database.file());
            }
        }
        return open;
    }

    private void closeWriter() {
        Writer open = writer;
        writer = null;
        if (open != null) {
            try {
                open.close();
            } catch (SQLException _) {
                // Nothing is lost: commits are in SQLite's WAL, and uncommitted changes are discarded anyway.
            }
        }
    }

    private void keepWalShort() throws StorageException {
        long walBytes = walBytes();
        if (walBytes > walBytesAllowed) {
            size = write(writer -> {
                walBytesAllowed = writer.emptyWal() ? WAL_BYTES_MAX : walBytes + WAL_BYTES_MAX / 2;
                return size;
            });
        }
    }

    private long walBytes() throws StorageException {
        try {
            return Files.exists(database.wal()) ? Files.size(database.wal()) : 0;
        } catch (IOException e) {
            throw SqliteFailures.of(e, "read the size of", database.wal());
        }
    }

    @Override
    public void sync() throws StorageException {
        synchronized (commitLock) {
            checkOpen();
            fsyncWal();
        }
    }

    private void fsyncWal() throws StorageException {
        try {
            database.repairFailedFsync();
            database.fsyncWal();
        } catch (IOException e) {
            throw failedFsync(database.wal(), e);
        }
    }

    private StorageException failedFsync(Path file, Exception cause) {
        database.noteFailedFsync();
        fsyncFailure = new StorageException(
                StorageException.Kind.CORRUPT,
                "cannot fsync " + file + ": " + cause + ": the latest commits may be lost; check the disk",
                cause);
        return fsyncFailure;
    }

    @Override
    public ReadView openReadView() throws StorageException {
        checkOpen();
        try {
            Reader reader = readers.acquire();
            if (reader == null) {
                throw closedAlready();
            }
            return new SqliteReadView(readers, reader, tables, database);
        } catch (SQLException e) {
            throw SqliteFailures.of(e, "open a read view of", database);
        }
    }

    /** Returns the size of the database's pages, checkpointed or not. The size of SQLite's WAL is not included. */
    @Override
    public StorageSize size() {
        checkOpen();
        return size;
    }

    @Override
    public long reclaimSpace(long stepBytesMax) throws StorageException {
        synchronized (maintenanceLock) {
            checkOpen();
            long freedBytes = 0;
            while (freedBytes < stepBytesMax) {
                long step = vacuum(Math.max(1, (stepBytesMax - freedBytes) / Database.PAGE_BYTES));
                if (step == 0) {
                    break;
                }
                freedBytes += step;
            }
            return freedBytes;
        }
    }

    /** Runs VACUUM, which blocks commits. Nothing else packs half-empty pages and reliably erases old values. */
    @Override
    public boolean rewrite(BooleanSupplier cancelled) throws StorageException {
        synchronized (maintenanceLock) {
            checkOpen();
            // VACUUM writes one copy to a temporary file, and another to SQLite's WAL.
            StorageFiles.requireSpace(config.directory(), 2 * size.inUseBytes());
            // Empty SQLite's WAL first: it may still hold a whole copy of the database from an earlier attempt.
            return checkpoint(cancelled) && succeeds(writer -> writer.rebuild(cancelled)) && checkpoint(cancelled);
        }
    }

    /** Checkpoints and truncates SQLite's WAL. Returns false if cancelled; throws if open views keep preventing it. */
    private boolean checkpoint(BooleanSupplier cancelled) throws StorageException {
        for (int i = 0; i < CHECKPOINT_ATTEMPTS; i++) {
            if (cancelled.getAsBoolean()) {
                return false;
            }
            if (succeeds(Writer::emptyWal)) {
                return true;
            }
            LockSupport.parkNanos(CHECKPOINT_PAUSE_NANOS);
        }
        throw new StorageException(
                StorageException.Kind.TRANSIENT,
                "cannot rewrite " + database.file() + ": a long read, such as a snapshot, holds the old pages");
    }

    private interface Attempt {
        boolean run(Writer writer) throws StorageException;
    }

    private boolean succeeds(Attempt attempt) throws StorageException {
        boolean[] succeeded = {false};
        synchronized (commitLock) {
            size = write(writer -> {
                succeeded[0] = attempt.run(writer);
                return writer.size();
            });
        }
        return succeeded[0];
    }

    private long vacuum(long pagesMax) throws StorageException {
        synchronized (commitLock) {
            StorageSize before = size;
            long free = before.allocatedBytes() - before.inUseBytes();
            if (free == 0 || free < before.allocatedBytes() / 100.0 * options.reclaimMinFreePercent()) {
                return 0;
            }
            size = write(writer -> writer.vacuum(Math.min(pagesMax, VACUUM_PAGES_MAX)));
            checkpointIfDue();
            keepWalShort();
            return Math.max(0, before.allocatedBytes() - size.allocatedBytes());
        }
    }

    private void checkOpen() {
        if (closed) {
            throw closedAlready();
        }
    }

    private IllegalStateException closedAlready() {
        return new IllegalStateException("the storage in " + config.directory() + " has been closed");
    }

    @Override
    public void close() throws StorageException {
        synchronized (maintenanceLock) {
            synchronized (commitLock) {
                if (closed) {
                    return;
                }
                closed = true;
                try {
                    fsyncWal();
                } finally {
                    readers.close();
                    closeWriter(); // closing the last connection checkpoints SQLite's WAL
                    database.close();
                    directoryLock.close();
                }
            }
        }
    }
}
