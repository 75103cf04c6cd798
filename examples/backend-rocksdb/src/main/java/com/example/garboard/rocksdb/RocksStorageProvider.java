package com.example.garboard.rocksdb;

import io.garboard.spi.storage.DirectoryLock;
import io.garboard.spi.storage.EngineMarker;
import io.garboard.spi.storage.ExtractionDirectory;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import io.garboard.spi.storage.StorageOption;
import io.garboard.spi.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Provides {@code --backend rocksdb}. */
public final class RocksStorageProvider implements StateMachineStorageProvider {

    private static final StorageOption BLOCK_CACHE = new StorageOption(
            "block-cache-bytes", "33554432", "Size of the block cache, outside the heap: 1 MiB to 1 TiB.");

    /** The free disk space needed to extract the native library, which takes up to 20 MB. The rest is a margin. */
    private static final long EXTRACTION_BYTES = 64 << 20;

    @Override
    public String name() {
        return "rocksdb";
    }

    @Override
    public List<StorageOption> options() {
        return List.of(BLOCK_CACHE);
    }

    @Override
    public StateMachineStorage open(StorageConfig config) throws StorageException {
        long cacheBytes = StorageOptions.of(config, this).wholeNumber(BLOCK_CACHE, 1 << 20, 1L << 40);
        EngineMarker.claim(config.directory(), name());
        DirectoryLock lock = DirectoryLock.acquire(config.directory());
        try {
            loadLibrary(config.directory());
            return new RocksStorage(config.directory(), lock, cacheBytes);
        } catch (StorageException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** Loads the native library. Overrides RocksDB's default directory, where each killed process leaves a copy. */
    private static synchronized void loadLibrary(Path directory) throws StorageException {
        if (RocksDB.rocksdbVersion() != null) {
            return;
        }
        try (ExtractionDirectory target = ExtractionDirectory.create(directory, EXTRACTION_BYTES)) {
            NativeLibraryLoader.getInstance().loadLibrary(target.path().toString());
            RocksDB.loadLibrary();
        } catch (IOException | UnsatisfiedLinkError e) {
            throw new StorageException(Kind.REFUSED, "cannot load RocksDB's native library: " + e.getMessage(), e);
        }
    }
}
