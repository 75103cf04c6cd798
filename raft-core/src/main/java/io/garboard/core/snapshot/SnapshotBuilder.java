package io.garboard.core.snapshot;

import io.garboard.core.lease.LeaseTable;
import io.garboard.core.lease.Lessor;
import io.garboard.core.mvcc.LoadedKeySpace;
import io.garboard.core.snapshot.PreparedSnapshot.Loaded;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.BackendLoader;
import io.garboard.core.storage.BackendLoader.BackendFailure;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.storage.Tables;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.HeapBudget.Part;
import io.garboard.core.wal.DiskFile;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds a backend from a snapshot file, verifies it, and loads the key index and the leases from it if they fit. Runs
 * in the background, and holds only one batch of rows besides the loaded state.
 *
 * @param stopping returns true once the member is stopping, which cancels the build
 */
record SnapshotBuilder(BackendInstaller installer, Lessor lessor, HeapBudget heap, BooleanSupplier stopping) {

    private static final int READ_BYTES = 1 << 20;

    /**
     * Builds a backend in {@code engine.next}, replacing any content. On return, the backend is durable and closed.
     *
     * @param walId the ID of the WAL that the backend belongs to; empty for none
     * @throws CorruptSnapshotException if the file is corrupt or incomplete
     * @throws IOException if the file cannot be read, or the backend's files cannot be created
     * @throws StorageException if the backend fails to store the rows
     */
    PreparedSnapshot build(DiskFile file, long fromMemberId, long leaderTerm, String walId)
            throws IOException, StorageException {
        StateMachineStorage backend = installer.openNext();
        try {
            SnapshotMetadata metadata = fill(file, backend, walId);
            try (ReadView view = backend.openReadView()) {
                check(metadata, view);
                return new PreparedSnapshot(fromMemberId, leaderTerm, metadata, load(view));
            }
        } finally {
            backend.close();
        }
    }

    /** Returns null if the heap has no room for a second index and lease table. */
    private @Nullable Loaded load(ReadView view) throws StorageException {
        long leaseBytes = leaseCount(view) * Lessor.LEASE_HEAP_BYTES;
        if (!fits(leaseBytes)) {
            return null;
        }
        LeaseTable leases = lessor.read(view);
        LoadedKeySpace keySpace = LoadedKeySpace.loadWithin(view, leases, indexBytes -> fits(leaseBytes + indexBytes));
        return keySpace == null ? null : new Loaded(keySpace, leases);
    }

    /** Asked throughout the load, since clients come meanwhile. The last quarter is for the leases' key sets. */
    private boolean fits(long bytes) {
        // The alternative is a restart, which is of no use to a member that holds little.
        long heldBytes = heap.usedBytes(Part.KEYS) + heap.usedBytes(Part.CLIENTS);
        return heldBytes < heap.usableBytes() / 32 || bytes <= heap.freeBytes() / 4 * 3;
    }

    private static long leaseCount(ReadView view) throws StorageException {
        long count = 0;
        try (RowCursor cursor = view.scan(Tables.LEASE, new byte[0], null)) {
            while (cursor.next()) {
                count++;
            }
        }
        return count;
    }

    private SnapshotMetadata fill(DiskFile file, StateMachineStorage backend, String walId)
            throws IOException, StorageException {
        BackendLoader loader = new BackendLoader(backend, Runnable::run);
        RowDecoder rows = new RowDecoder((table, key, value) -> {
            // Skip rows that belong only to the sending member.
            if (!LocalRows.contains(table, key)) {
                loader.put(table, key, value);
            }
        });
        BlockReader blocks = BlockReader.ofVerified(rows);
        try {
            readAll(file, blocks, stopping);
            if (!walId.isEmpty()) {
                loader.put(Tables.META, LocalRows.walId(), walId.getBytes(StandardCharsets.US_ASCII));
            }
            loader.finish();
        } catch (BackendFailure e) {
            throw e.failure();
        }
        SnapshotMetadata metadata = blocks.metadata();
        if (metadata == null || !blocks.isComplete() || !rows.isComplete()) {
            throw new CorruptSnapshotException("the snapshot has no end record");
        }
        if (!blocks.counts().equals(rows.counts())) {
            throw new CorruptSnapshotException("the snapshot's row count does not match its trailer");
        }
        return metadata;
    }

    /** Feeds the whole file to {@code blocks}. Throws if the member is stopping. */
    static void readAll(DiskFile file, BlockReader blocks, BooleanSupplier stopping) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
        long position = 0;
        for (int length = file.read(buffer, position); length > 0; length = file.read(buffer, position)) {
            position += length;
            if (stopping.getAsBoolean()) {
                throw new IOException("the member is stopping");
            }
            blocks.accept(buffer.flip());
            buffer.clear();
        }
    }

    private static void check(SnapshotMetadata metadata, ReadView view) throws IOException, StorageException {
        AppliedPosition found = AppliedPosition.of(view);
        if (found.index() != metadata.index() || found.term() != metadata.term()) {
            throw new CorruptSnapshotException("the snapshot's rows are at entry " + found.index() + " of term "
                    + found.term() + ", its header says " + metadata.index() + " of term " + metadata.term());
        }
    }
}
