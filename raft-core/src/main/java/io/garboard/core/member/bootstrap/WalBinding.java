package io.garboard.core.member.bootstrap;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.garboard.core.datadir.Markers;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.DirectCommits;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.storage.Tables;
import io.garboard.core.wal.UnusableDataException;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WriteAheadLog;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Pairs a backend with its WAL by a shared random id, since indexes and member ids repeat after a restore.
 *
 * <p>The WAL gets the id first. A backend without one is new, or was last opened by an earlier release, and adopts the
 * WAL's.
 */
public final class WalBinding {

    private WalBinding() {}

    /** Binds a restored backend to the directory in which its WAL will be created. The caller fsyncs the backend. */
    public static void create(StateMachineStorage backend, Markers.Wal wal, RandomGenerator random)
            throws IOException, StorageException {
        String id = Long.toHexString(random.nextLong());
        wal.addId(id);
        write(backend, id);
    }

    /**
     * Checks at startup that the backend and the WAL belong together, and writes their id where it is missing.
     *
     * @return the shared id
     * @throws IOException if the backend belongs to another WAL, or has applied entries but there is no WAL
     */
    static String check(StateMachineStorage backend, Markers.Wal wal, WalIdentity owner, RandomGenerator random)
            throws IOException, StorageException {
        String backendId;
        long appliedIndex;
        try (ReadView view = backend.openReadView()) {
            byte[] row = view.get(Tables.META, LocalRows.walId());
            backendId = row == null ? null : new String(row, US_ASCII);
            appliedIndex = AppliedPosition.of(view).index();
        }
        if (!WriteAheadLog.exists(wal.disk(), wal.directory())) {
            if (appliedIndex > 0) {
                throw new UnusableDataException("the applied index is " + appliedIndex + ", but there is no WAL in "
                        + wal.directory() + ": check --wal-dir and its mount, put the WAL back, or restore the data"
                        + " directory from a backup");
            }
            wal.clearForNewWal();
        } else if (backendId != null && !wal.ids().equals(List.of(backendId))) {
            throw mismatch(wal);
        }
        List<String> walIds = wal.ids();
        String id =
                backendId != null ? backendId : walIds.isEmpty() ? Long.toHexString(random.nextLong()) : walIds.get(0);
        // Add the marker even if it exists: the process that created it may have died before the fsync.
        if (backendId == null || walIds.isEmpty()) {
            wal.addId(id);
        }
        if (backendId == null) {
            adopt(backend, id);
        }
        wal.setOwner(owner);
        return id;
    }

    private static void adopt(StateMachineStorage backend, String id) throws StorageException {
        try {
            write(backend, id);
        } catch (StorageException e) {
            // A full backend must still start, so that space can be freed. The next start retries the write.
            if (e.kind() != StorageException.Kind.FULL) {
                throw e;
            }
        }
    }

    private static void write(StateMachineStorage backend, String id) throws StorageException {
        WriteBatch batch = new WriteBatch();
        batch.put(Tables.META, LocalRows.walId(), id.getBytes(US_ASCII));
        DirectCommits.commit(backend, batch);
    }

    static IOException mismatch(Markers.Wal wal) {
        return new UnusableDataException(
                "the WAL in " + wal.directory() + " does not belong to this data directory, and was not"
                        + " replayed. After a restore, move that directory aside and restore again with --wal-dir. If the WAL"
                        + " was moved, move all files of its directory");
    }
}
