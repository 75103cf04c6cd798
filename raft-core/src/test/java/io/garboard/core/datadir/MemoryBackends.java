package io.garboard.core.datadir;

import io.garboard.core.storage.InMemoryStorage;
import io.garboard.core.wal.Disk;
import io.garboard.core.wal.MarkerFiles;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Engines in memory, each named by a file in its directory. A test can have the process die before any change. Any thread. */
public final class MemoryBackends {

    /** The process is gone. */
    public static final class DiedException extends IOException {
        private static final long serialVersionUID = 1;
    }

    private final Map<String, InMemoryStorage> backends = new HashMap<>();
    private int changesLeft = Integer.MAX_VALUE;

    /** Dies before the change after so many. */
    public synchronized void dieAfter(int changes) {
        changesLeft = changes;
    }

    /** Counts a change. */
    public synchronized void change() throws DiedException {
        if (changesLeft-- <= 0) {
            changesLeft = 0;
            throw new DiedException();
        }
    }

    /** The process is started again. */
    public synchronized void revive() {
        changesLeft = Integer.MAX_VALUE;
    }

    /** The machine stopped: what was not fsynced is gone. */
    public synchronized void crash() {
        backends.values().forEach(InMemoryStorage::crash);
        revive();
    }

    public BackendOpener on(Disk disk) {
        return directory -> {
            try {
                return open(disk, directory);
            } catch (IOException e) {
                throw new StorageException(StorageException.Kind.CORRUPT, e.toString(), e);
            }
        };
    }

    /** The engine in use. */
    public InMemoryStorage of(DataDir dir) {
        try {
            return open(dir.disk(), dir.path(Name.STORAGE));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private synchronized InMemoryStorage open(Disk disk, Path directory) throws IOException {
        if (disk.list(directory).isEmpty()) {
            String name = "engine-" + backends.size();
            backends.put(name, new InMemoryStorage());
            new MarkerFiles(disk, directory).add(name);
        }
        return backends.get(disk.list(directory).get(0));
    }
}
