package io.garboard.server.wiring;

import io.garboard.core.backup.Workspace;
import io.garboard.core.datadir.DiskReserve;
import io.garboard.core.datadir.Name;
import io.garboard.server.launch.DataDirectory;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Limits the memory and disk that a restore uses beside a running member: a restore test or a staged restore. */
final class SideRestore {

    private SideRestore() {}

    interface Task<T> {
        T run(Workspace work) throws IOException, StorageException;
    }

    /**
     * Runs a restore task. Tasks run one at a time, since the heap has room for only one.
     *
     * @param scratch the task's working directory, whose files must not evict the member's data from the page cache
     */
    static synchronized <T> T run(DataDirectory data, Path scratch, Task<T> task) throws IOException {
        long sizeBytes = KeptCopiesMonitor.sizeBytes(List.of(data.dir().path(Name.STORAGE)));
        ScratchPages pages = new ScratchPages(scratch, TestRestoration.SPACE_FACTOR * sizeBytes);
        try (pages) {
            return task.run(new Workspace(scratch, DiskReserve.RESTORE.bytes() + sizeBytes / 2));
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
