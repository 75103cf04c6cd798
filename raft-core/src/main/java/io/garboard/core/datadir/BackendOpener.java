package io.garboard.core.datadir;

import io.garboard.core.storage.ChecksummedStorage;
import io.garboard.core.storage.Tables;
import io.garboard.core.storage.VerifiedStorage;
import io.garboard.core.wal.Disk;
import io.garboard.spi.storage.FileFailures;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import java.io.IOException;
import java.nio.file.Path;

@FunctionalInterface
public interface BackendOpener {

    /** Opens the backend in {@code directory}, creating the directory and an empty backend if necessary. */
    StateMachineStorage open(Path directory) throws StorageException;

    /** Opens the backend without verifying its rows. Only for one that {@link ChecksummedStorage#lacksChecksums}. */
    default StateMachineStorage openBare(Path directory) throws StorageException {
        return open(directory);
    }

    /** Wraps a factory so that the backends it opens verify row checksums and table digests. */
    static BackendOpener verified(Disk disk, BackendOpener delegate) {
        return new BackendOpener() {
            @Override
            public StateMachineStorage open(Path directory) throws StorageException {
                boolean isNew;
                try {
                    disk.createDirectories(directory);
                    isNew = disk.list(directory).isEmpty();
                } catch (IOException e) {
                    throw FileFailures.of(e, "cannot create directory " + directory, directory);
                }
                StateMachineStorage backend = delegate.open(directory);
                if (isNew) {
                    requireEmpty(backend, directory);
                }
                return VerifiedStorage.of(backend);
            }

            @Override
            public StateMachineStorage openBare(Path directory) throws StorageException {
                return delegate.open(directory);
            }
        };
    }

    /** Rejects a new backend that has rows: they come from outside its directory, and may be the live member's. */
    private static void requireEmpty(StateMachineStorage backend, Path directory) throws StorageException {
        try (ReadView view = backend.openReadView()) {
            for (Table table : Tables.ALL) {
                try (RowCursor rows = view.scan(table, new byte[0], null)) {
                    if (rows.next()) {
                        throw new StorageException(
                                StorageException.Kind.REFUSED,
                                "the backend that was just created in " + directory
                                        + " is not empty, so it keeps data outside that directory, which is not supported. Nothing was written to it: check --backend-option, or use another backend");
                    }
                }
            }
        } catch (StorageException | RuntimeException e) {
            backend.close();
            throw e;
        }
    }
}
