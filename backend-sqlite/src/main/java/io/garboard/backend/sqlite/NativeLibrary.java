package io.garboard.backend.sqlite;

import io.garboard.spi.storage.ExtractionDirectory;
import io.garboard.spi.storage.StorageException;
import java.nio.file.Path;
import org.sqlite.SQLiteJDBCLoader;

/** Loads SQLite's native library, which the driver extracts from its jar first. */
final class NativeLibrary {

    private static boolean loaded;

    private NativeLibrary() {}

    /** Loads it, once in the life of the process. */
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

    /** As in the packages, which need no directory that allows both writing and execution. */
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
