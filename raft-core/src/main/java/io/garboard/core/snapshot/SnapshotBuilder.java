package io.garboard.core.snapshot;

import io.garboard.core.lease.LeaseTable;
import io.garboard.core.lease.Lessor;
import io.garboard.core.mvcc.LoadedKeySpace;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.EngineLoader;
import io.garboard.core.storage.EngineLoader.EngineFailure;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.storage.Tables;
import io.garboard.core.wal.DiskFile;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BooleanSupplier;

/**
 * Builds an engine from a snapshot file, checks it all the way, and loads from it what the member keeps in memory. Runs in
 * the background; holds one batch of rows beside what it loads.
 */
final class SnapshotBuilder {

    private static final int READ_BYTES = 1 << 20;

    private final EngineInstaller installer;
    private final Lessor lessor;
    private final BooleanSupplier stopping;

    /** @param stopping whether the member stops, and does not need the engine any more */
    SnapshotBuilder(EngineInstaller installer, Lessor lessor, BooleanSupplier stopping) {
        this.installer = installer;
        this.lessor = lessor;
        this.stopping = stopping;
    }

    /**
     * Builds into {@code engine.next}, in place of whatever is there; when it returns, the engine is closed and on disk.
     *
     * @param walId of the WAL that the engine belongs to; empty for none
     * @throws SnapshotDamagedException if the file is not whole
     * @throws IOException if it cannot be read, or the engine's files cannot be made
     * @throws StorageException if the engine does not take the rows
     */
    PreparedSnapshot build(DiskFile file, long fromMemberId, long leaderTerm, String walId)
            throws IOException, StorageException {
        StateMachineStorage engine = installer.openNext();
        try {
            SnapshotMetadata metadata = fill(file, engine, walId);
            try (ReadView view = engine.openReadView()) {
                check(metadata, view);
                LeaseTable leases = lessor.read(view);
                return new PreparedSnapshot(
                        fromMemberId, leaderTerm, metadata, LoadedKeySpace.load(view, leases), leases);
            }
        } finally {
            engine.close();
        }
    }

    private SnapshotMetadata fill(DiskFile file, StateMachineStorage engine, String walId)
            throws IOException, StorageException {
        EngineLoader loader = new EngineLoader(engine, Runnable::run);
        RowDecoder rows = new RowDecoder((table, key, value) -> {
            // Of an engine that it could not be deleted from, or by a release that does not know it.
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
        } catch (EngineFailure e) {
            throw e.failure();
        }
        SnapshotMetadata metadata = blocks.metadata();
        if (metadata == null || !blocks.isComplete() || !rows.isComplete()) {
            throw new SnapshotDamagedException("the snapshot has no end record");
        }
        if (!blocks.counts().equals(rows.counts())) {
            throw new SnapshotDamagedException("the snapshot's row count does not match its trailer");
        }
        return metadata;
    }

    /** Shows the whole file to {@code blocks}, unless the member stops. */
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
            throw new SnapshotDamagedException("the snapshot's rows are at entry " + found.index() + " of term "
                    + found.term() + ", its header says " + metadata.index() + " of term " + metadata.term());
        }
    }
}
