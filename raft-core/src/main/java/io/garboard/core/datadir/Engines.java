package io.garboard.core.datadir;

import io.garboard.core.storage.VerifiedStorage;
import io.garboard.core.wal.Disk;
import io.garboard.spi.storage.FileFailures;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;

/** Opens the storage engines of one backend. */
@FunctionalInterface
public interface Engines {

    /** Creates the directory and an empty engine if there is none. */
    StateMachineStorage open(Path directory) throws StorageException;

    /** A backend's engines, with row checksums and table digests. */
    static Engines verified(Disk disk, Engines backend) {
        return directory -> {
            try {
                disk.createDirectories(directory);
            } catch (IOException e) {
                throw FileFailures.of(e, "cannot create directory " + directory, directory);
            }
            return VerifiedStorage.of(backend.open(directory));
        };
    }
}
