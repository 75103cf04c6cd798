package io.garboard.backend.lmdb;

import io.garboard.spi.storage.ExtractionDirectory;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import org.lmdbjava.Meta;

/** Loads LMDB's native library, which lmdbjava and the library it calls through extract from their jars first. */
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

    /** As in the packages, which need no directory that allows both writing and execution. */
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
