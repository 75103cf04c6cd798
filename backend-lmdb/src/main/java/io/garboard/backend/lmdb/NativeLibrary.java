package io.garboard.backend.lmdb;

import io.garboard.spi.storage.ExtractionDirectory;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import org.lmdbjava.Meta;

/** Loads the native libraries of LMDB and jffi, extracting them from their jars if necessary. */
final class NativeLibrary {

    private static boolean loaded;

    private NativeLibrary() {}

    /** Loads the native libraries, once per process. */
    static synchronized void load(Path storageDirectory) throws StorageException {
        if (loaded) {
            return;
        }
        try {
            if (isUnpacked()) {
                Meta.version();
            } else {
                extractAndLoad(storageDirectory);
            }
            loaded = true;
        } catch (IOException | LinkageError | RuntimeException e) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "cannot load LMDB's native library: " + e + "; or choose another --backend",
                    e);
        }
    }

    /**
     * Returns whether the native libraries are already extracted. Garboard's release packages ship them that way, so
     * that they need no directory that is both writable and executable.
     */
    private static boolean isUnpacked() {
        return System.getProperty("lmdbjava.native.lib") != null
                && System.getProperty("jffi.boot.library.path") != null;
    }

    private static void extractAndLoad(Path storageDirectory) throws IOException {
        try (ExtractionDirectory directory = ExtractionDirectory.create(storageDirectory)) {
            System.setProperty("lmdbjava.extract.dir", directory.path().toString());
            System.setProperty("jffi.extract.dir", directory.path().toString());
            Meta.version();
        }
    }
}
