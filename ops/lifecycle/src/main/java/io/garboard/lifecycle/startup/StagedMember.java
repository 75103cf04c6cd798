package io.garboard.lifecycle.startup;

import io.garboard.core.datadir.BackendOpener;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Markers;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.member.bootstrap.WalBinding;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;

/** The staging directory of a restore or an import. Closing deletes it, unless {@link Swap} has committed it. */
public record StagedMember(DataDir dir) implements AutoCloseable {

    /** Creates the staging directory. Throws if the data directory already has a member's data or WAL. */
    public static StagedMember create(DataDir dir) throws IOException {
        requireEmpty(dir);
        return createBesideExisting(dir);
    }

    public static void requireEmpty(DataDir dir) throws IOException {
        if (dir.has(Name.MEMBER) || dir.has(Name.IMPORTING)) {
            throw new IOException("data-dir \"" + dir.root()
                    + "\" not empty or could not be read: nothing was changed. To restore there, move it aside");
        }
        if (dir.isUsed(Name.WAL)) {
            throw new IOException("wal-dir \"" + dir.wal() + "\" not empty or could not be read: move it aside");
        }
    }

    /** Creates an empty staging directory, even if a {@code member} directory exists, as etcd's does in an import. */
    public static StagedMember createBesideExisting(DataDir dir) throws IOException {
        StagedMember staged = new StagedMember(dir);
        Path stagingDir = dir.path(Name.UNFINISHED);
        // Empties the directory but keeps it, so that an interrupted restore never looks like an empty volume.
        for (String leftover : dir.disk().list(stagingDir)) {
            new Swap(dir).discard(stagingDir.resolve(leftover));
        }
        for (Name part : List.of(Name.WAL, Name.STORAGE, Name.SNAP)) {
            dir.disk().createDirectories(dir.staged(part));
        }
        dir.disk().fsyncDirectory(dir.root());
        dir.markers().setStagedIsNewHistory(true);
        return staged;
    }

    public Path storage() {
        return dir.staged(Name.STORAGE);
    }

    public Path wal() {
        return dir.staged(Name.WAL);
    }

    public interface RowLoader {

        /** Writes the rows, and returns the last revision. {@code work} is an empty, temporary directory. */
        long run(StateMachineStorage backend, Path work) throws IOException, StorageException;
    }

    /**
     * Creates and fills the backend, and returns its last revision.
     *
     * @param salt see {@link LogBootstrap#initializeRestored(StateMachineStorage, long)}
     */
    public long fill(BackendOpener backends, long salt, RandomGenerator random, RowLoader loader) throws IOException {
        Path work = dir.path(Name.UNFINISHED).resolve("work");
        dir.disk().createDirectories(work);
        try (StateMachineStorage backend = backends.open(storage())) {
            long revision = loader.run(backend, work);
            WalBinding.create(backend, new Markers.Wal(dir.disk(), wal()), random);
            LogBootstrap.initializeRestored(backend, salt);
            new Swap(dir).discard(work);
            return revision;
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public void close() throws IOException {
        new Swap(dir).discard(dir.path(Name.UNFINISHED));
    }
}
