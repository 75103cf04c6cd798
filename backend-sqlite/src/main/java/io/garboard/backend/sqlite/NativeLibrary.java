package io.garboard.backend.sqlite;

import io.garboard.spi.storage.ExtractionDirectory;
import io.garboard.spi.storage.StorageException;
import java.nio.file.Path;
import org.sqlite.SQLiteJDBCLoader;

/** Loads SQLite's native library, extracting it from the driver's jar if necessary. */
final class NativeLibrary {

    private static boolean loaded;

    private NativeLibrary() {}

    /** Loads the native library, once per process. */
    static synchronized void load(Path storageDirectory) throws StorageException {
        if (loaded) {
            return;
        }
        try {
            if (isUnpacked()) {
                SQLiteJDBCLoader.initialize();
            } else {
                extractAndLoad(storageDirectory);
            }
            loaded = true;
        } catch (Exception | LinkageError e) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "cannot load SQLite's native library: " + e + "; or choose another --backend",
                    e);
        }
    }

    /**
     * Returns whether the native library is already extracted. Garboard's release packages ship it that way, so that
     * they need no directory that is both writable and executable.
     */
    private static boolean isUnpacked() {
        return System.getProperty("org.sqlite.lib.path") != null;
    }

    private static void extractAndLoad(Path storageDirectory) throws Exception {
        try (ExtractionDirectory directory = ExtractionDirectory.create(storageDirectory)) {
            System.setProperty("org.sqlite.tmpdir", directory.path().toString());
            SQLiteJDBCLoader.initialize();
        }
    }
}
