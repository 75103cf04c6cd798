package io.garboard.server.wiring;

import io.garboard.core.backup.Workspace;
import io.garboard.core.datadir.Name;
import io.garboard.server.launch.DataDirectory;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Limits a restore that runs beside a member: the self-test, and the staging of a restore setting. */
final class SideRestore {

    /** Two WAL segments. */
    private static final long WAL_BYTES = 128L << 20;

    private SideRestore() {}

    interface Task<T> {
        T run(Workspace work) throws IOException, StorageException;
    }

    /**
     * One at a time, since the heap has room for only one.
     *
     * @param scratch where the task writes, which must not evict the member's data from the page cache
     */
    static synchronized <T> T run(DataDirectory data, Path scratch, Task<T> task) throws IOException {
        long sizeBytes = KeptCopiesMonitor.sizeBytes(List.of(data.dir().path(Name.STORAGE)));
        ScratchPages pages = new ScratchPages(scratch, TestRestoration.ROOM_FACTOR * sizeBytes);
        try (pages) {
            return task.run(new Workspace(scratch, WAL_BYTES + sizeBytes / 2));
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
