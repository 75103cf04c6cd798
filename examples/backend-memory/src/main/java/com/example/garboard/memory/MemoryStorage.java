package com.example.garboard.memory;

import io.garboard.spi.storage.DirectoryLock;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A backend that keeps all rows in memory, and appends each batch to a {@link Journal} before readers can see it.
 *
 * <p>Each commit publishes {@code state} with one volatile write, so opening a view never blocks. The {@code writing}
 * lock is held while a batch is appended and published, and for the last step of a journal rewrite. The
 * {@code maintaining} lock is held throughout a rewrite, so that {@link #close} waits for it.
 */
final class MemoryStorage implements StateMachineStorage {

    private static final String JOURNAL = "journal";
    private static final String NEXT_JOURNAL = "journal.next";
    private static final long GARBAGE_BYTES_MIN = 64 << 10;

    private final Path directory;
    private final DirectoryLock lock;
    private final long liveBytesMax;
    private final Object writing = new Object();
    private final Object maintaining = new Object();

    private volatile State state;
    private volatile long journalBytes;
    private volatile boolean closed;
    private Journal journal;

    MemoryStorage(Path directory, DirectoryLock lock, long liveBytesMax) throws StorageException {
        this.directory = directory;
        this.lock = lock;
        this.liveBytesMax = liveBytesMax;
        Path path = directory.resolve(JOURNAL);
        try {
            if (Files.notExists(path)) {
                JournalFiles.write(State.EMPTY, directory.resolve(NEXT_JOURNAL)).close();
                JournalFiles.replace(path, directory.resolve(NEXT_JOURNAL));
                JournalFiles.forceDirectory(directory);
            }
            JournalReader reader = new JournalReader(path);
            this.state = reader.read();
            this.journal = Journal.resume(path, reader.wholeLength());
            this.journalBytes = journal.length();
        } catch (IOException e) {
            throw JournalFiles.failure(directory, e);
        }
    }

    @Override
    public void commit(WriteBatch batch) throws StorageException {
        checkOpen();
        if (batch.isEmpty()) {
            return;
        }
        State next = applied(batch);
        ByteBuffer record = record(batch);
        synchronized (writing) {
            try {
                journal.append(record);
            } catch (IOException e) {
                throw JournalFiles.failure(directory, e);
            }
            journalBytes = journal.length();
            state = next;
        }
    }

    private State applied(WriteBatch batch) throws StorageException {
        State.Draft draft = state.draft();
        batch.forEach(new WriteBatch.Visitor() {
            @Override
            public void put(Table table, byte[] key, byte[] value) {
                draft.put(table.name(), key.clone(), value.clone());
            }

            @Override
            public void delete(Table table, byte[] key) {
                draft.remove(table.name(), key);
            }
        });
        State next = draft.done();
        // A batch that does not grow the data, such as one of deletes, is accepted even above the limit.
        if (next.liveBytes() > liveBytesMax && next.liveBytes() > state.liveBytes()) {
            throw new StorageException(
                    Kind.FULL,
                    directory + " is full: its limit is " + liveBytesMax
                            + " bytes; delete and compact, or raise live-bytes-max");
        }
        return next;
    }

    private ByteBuffer record(WriteBatch batch) throws StorageException {
        long bytes = Operations.sizeBytes(batch);
        if (bytes > Integer.MAX_VALUE - 1024) {
            throw new StorageException(Kind.FULL, directory + ": a batch of " + bytes + " bytes (expected: < 2 GiB)");
        }
        ByteBuffer record = Journal.newRecord((int) bytes);
        Operations.write(batch, record);
        return record;
    }

    @Override
    public void sync() throws StorageException {
        checkOpen();
        force();
    }

    private void force() throws StorageException {
        synchronized (writing) {
            try {
                journal.force();
            } catch (IOException e) {
                throw new StorageException(Kind.CORRUPT, directory + ": cannot fsync the journal: " + e, e);
            }
        }
    }

    @Override
    public ReadView openReadView() {
        checkOpen();
        return new MemoryView(state, () -> closed);
    }

    @Override
    public StorageSize size() {
        checkOpen();
        return new StorageSize(journalBytes, Journal.HEADER_BYTES + state.liveBytes());
    }


    /** Rewrites the journal once garbage exceeds live data by 64 KiB. Commits wait only for the final copy and swap. */
    @Override
    public long reclaimSpace(long stepBytesMax) throws StorageException {
        synchronized (maintaining) {
            checkOpen();
            State snapshot;
            long snapshotEnd;
            synchronized (writing) {
                snapshot = state;
                snapshotEnd = journal.length();
            }
            if (snapshotEnd < 2 * snapshot.liveBytes() + GARBAGE_BYTES_MIN) {
                return 0;
            }
            try {
                return rewrite(snapshot, snapshotEnd);
            } catch (IOException e) {
                JournalFiles.deleteIfThere(directory.resolve(NEXT_JOURNAL));
                throw JournalFiles.failure(directory, e);
            }
        }
    }

    private long rewrite(State snapshot, long snapshotEnd) throws IOException {
        Path path = directory.resolve(JOURNAL);
        Path nextPath = directory.resolve(NEXT_JOURNAL);
        Journal next = JournalFiles.write(snapshot, nextPath);
        try {
            // Copy most of the batches committed since the snapshot without blocking the writer.
            long copied = journalBytes;
            next.appendPart(path, snapshotEnd, copied);
            next.force();
            synchronized (writing) {
                next.appendPart(path, copied, journal.length());
                next.force();
                JournalFiles.replace(path, nextPath);
                Journal old = journal;
                journal = next;
                journalBytes = next.length();
                next = old;
                // Make the rename durable before the next batch is fsynced, or a crash could lose that batch.
                JournalFiles.forceDirectory(directory);
                return Math.max(0, old.length() - journal.length());
            }
        } finally {
            // Closes the old journal after a successful swap, and otherwise the new one.
            next.close();
        }
    }

    @Override
    public void close() throws StorageException {
        synchronized (maintaining) {
            if (closed) {
                return;
            }
            closed = true;
            try {
                force();
                // Fsync again, because the first call updated the journal's header only after its fsync.
                force();
                journal.close();
            } catch (IOException e) {
                throw JournalFiles.failure(directory, e);
            } finally {
                lock.close();
            }
        }
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the storage in " + directory + " has been closed");
        }
    }
}
