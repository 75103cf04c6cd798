package io.garboard.backend.lmdb;

import io.garboard.spi.storage.DirectoryLock;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageFiles;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.LmdbException;

/**
 * The LMDB backend. Commits reach the disk in order. Each fsyncs its data but not its meta page (MDB_NOMETASYNC), so a
 * crash of the machine may lose the last commit, but never corrupts the file.
 *
 * <p>The commit lock is held by a commit, by a sync, and briefly by a {@link Compaction} to swap data files. Views
 * never take it. The maintenance lock serializes compacting and closing. Lock order: maintenance, commit.
 */
final class LmdbStorage implements StateMachineStorage {

    private final StorageConfig config;
    private final LmdbOptions options;
    private final DataFiles files;
    private final DirectoryLock directoryLock;

    private final Object maintenanceLock = new Object();
    private final List<Generation> retired = new ArrayList<>(); // guarded by maintenanceLock

    private final Object commitLock = new Object();
    private RowWriter writer; // guarded by commitLock
    private @Nullable TouchedKeys touched; // guarded by commitLock; null unless defragmenting
    private @Nullable StorageException broken; // guarded by commitLock
    private boolean fsyncFailed; // guarded by commitLock

    private volatile Generation current;
    private volatile StorageSize size;
    private volatile boolean closing;
    private volatile boolean closed;

    LmdbStorage(StorageConfig config, LmdbOptions options, DataFiles files, DirectoryLock directoryLock)
            throws StorageException {
        this.config = config;
        this.options = options;
        this.files = files;
        this.directoryLock = directoryLock;
        this.current = openNewest();
        this.writer = new RowWriter(current);
        this.size = current.size(current.livePages());
        this.fsyncFailed = StorageFiles.hasFailedForce(config.directory());
    }

    private Generation openNewest() throws StorageException {
        try {
            long found = files.newest();
            long number = found;
            if (number == 0) {
                // Create the file under a temporary name, so that an empty data file always means corruption.
                number = 1;
                // A crash may have left this file torn. It never has rows, unlike a defragmentation's temporary file.
                DataFiles.delete(files.temporary(number));
                open(number, files.temporary(number)).readers().close();
                files.publish(number);
            }
            DataFileCheck.check(files.data(number));
            files.deleteLeftovers(found);
            return open(number, files.data(number));
        } catch (IOException e) {
            throw LmdbFailures.of(e, "open", config.directory());
        }
    }

    Generation open(long number, Path file) throws StorageException {
        return Generation.open(number, file, config.tables(), options);
    }

    @Override
    public void commit(WriteBatch batch) throws StorageException {
        synchronized (commitLock) {
            checkUsable();
            if (batch.isEmpty()) {
                return;
            }
            Headroom.check(batch, current.info(), size, current);
            repairIfFsyncFailed();
            trackFsyncFailure(() -> size = current.size(writer.commit(batch)));
            if (touched != null) {
                batch.forEach(touched);
            }
        }
    }

    @Override
    public void sync() throws StorageException {
        synchronized (commitLock) {
            checkUsable();
            repairIfFsyncFailed();
            trackFsyncFailure(current::sync);
        }
    }

    private interface FsyncAction {
        void run() throws StorageException;
    }

    /** Runs an operation that fsyncs, and records any failure so that the next commit or sync repairs the file. */
    private void trackFsyncFailure(FsyncAction action) throws StorageException {
        boolean done = false;
        try {
            action.run();
            done = true;
        } finally {
            if (!done && !fsyncFailed) {
                fsyncFailed = true;
                StorageFiles.noteFailedForce(config.directory());
            }
        }
    }

    private void repairIfFsyncFailed() throws StorageException {
        if (fsyncFailed) {
            current.repairAfterFailedFsync();
            try {
                StorageFiles.forgetFailedForce(config.directory());
            } catch (IOException e) {
                throw LmdbFailures.of(e, "write to", config.directory());
            }
            fsyncFailed = false;
        }
    }

    @Override
    public ReadView openReadView() throws StorageException {
        while (true) {
            checkOpen();
            Generation generation = current;
            try {
                Reader reader = generation.readers().acquire();
                if (reader != null) {
                    return new LmdbReadView(generation, reader);
                }
            } catch (LmdbException | IllegalArgumentException e) {
                throw LmdbFailures.of(e, "read from", generation.file());
            }
        }
    }

    @Override
    public StorageSize size() {
        checkOpen();
        return size;
    }

    /** Rewrites the data file if enough of it is free, since LMDB cannot shrink a file in place. */
    @Override
    public long reclaimSpace(long stepBytesMax) throws StorageException {
        return reclaimSpace(stepBytesMax, () -> false);
    }

    @Override
    public long reclaimSpace(long stepBytesMax, BooleanSupplier cancelled) throws StorageException {
        return reclaimSpace(new QuarterPace(), cancelled);
    }

    /** Rewrites the data file at the given pace if enough of it is free, and returns the bytes freed. */
    long reclaimSpace(CopyPace pace, BooleanSupplier cancelled) throws StorageException {
        BooleanSupplier stopped = () -> closing || cancelled.getAsBoolean();
        synchronized (maintenanceLock) {
            checkOpen();
            retired.removeIf(generation -> generation.readers().isClosed());
            long freeBytes = size.allocatedBytes() - size.inUseBytes();
            boolean worthIt = freeBytes > 0
                    && freeBytes >= options.reclaimMinFreeBytes()
                    && freeBytes >= size.allocatedBytes() / 100.0 * options.reclaimMinFreePercent();
            return worthIt ? compact(pace, stopped) : 0;
        }
    }

    @Override
    public boolean rewrite(BooleanSupplier cancelled) throws StorageException {
        synchronized (maintenanceLock) {
            checkOpen();
            retired.removeIf(generation -> generation.readers().isClosed());
            long before = current.number();
            try {
                // An earlier defragmentation may have failed to delete its old file, which holds old values.
                DataFiles.delete(files.data(before - 1));
            } catch (IOException e) {
                throw LmdbFailures.of(e, "delete", files.data(before - 1));
            }
            compact(new EagerPace(), () -> closing || cancelled.getAsBoolean());
            return current.number() != before;
        }
    }

    private long compact(CopyPace pace, BooleanSupplier stopped) throws StorageException {
        StorageFiles.requireSpace(config.directory(), size.inUseBytes());
        return new Compaction(this, files, pace, stopped).run();
    }

    Generation current() {
        return current;
    }

    /** Starts collecting the keys that commits change in a new list. Returns the previous list, or null. */
    @Nullable
    TouchedKeys collectTouched() {
        synchronized (commitLock) {
            TouchedKeys previous = touched;
            touched = new TouchedKeys();
            return previous;
        }
    }

    void stopCollecting() {
        synchronized (commitLock) {
            touched = null;
        }
    }

    /** The final step of a defragmentation, which runs while commits are blocked. */
    interface Finish {
        /**
         * Copies the last changes, and renames the new data file into place.
         *
         * @param remaining the keys changed since the last {@code collectTouched}
         * @return the new generation
         */
        Generation run(TouchedKeys remaining) throws StorageException;
    }

    /**
     * Blocks commits, runs {@code finish}, and switches to the generation that it returns. Does nothing if more than
     * {@code remainingMax} keys have changed since the last {@link #collectTouched}.
     */
    void swap(int remainingMax, Finish finish) throws StorageException {
        Generation old = current;
        synchronized (commitLock) {
            checkUsable();
            TouchedKeys remaining = touched == null ? new TouchedKeys() : touched;
            if (remaining.size() > remainingMax) {
                return;
            }
            Generation next = finish.run(remaining);
            touched = null;
            writer = new RowWriter(next);
            current = next;
            size = next.size(next.livePages());
        }
        retired.add(old);
        old.readers().retire();
    }

    /** Makes all further commits fail, because it is unknown which data file a restart would open. */
    StorageException fail(String what, Exception cause) {
        synchronized (commitLock) {
            broken = new StorageException(
                    StorageException.Kind.CORRUPT, what + ": " + cause + ": check the disk and start again", cause);
            return broken;
        }
    }

    private void checkUsable() throws StorageException {
        checkOpen();
        if (broken != null) {
            throw broken;
        }
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the storage in " + config.directory() + " has been closed");
        }
    }

    @Override
    public void close() throws StorageException {
        closing = true;
        synchronized (maintenanceLock) {
            synchronized (commitLock) {
                if (closed) {
                    return;
                }
                closed = true;
                try {
                    trackFsyncFailure(current::sync);
                } finally {
                    retired.forEach(generation -> generation.readers().close());
                    current.readers().close();
                    directoryLock.close();
                }
            }
        }
    }
}
