package io.garboard.lifecycle.restore;

import io.garboard.core.backup.SavedState;
import io.garboard.core.backup.StoppedMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Name;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.wal.Disk;
import io.garboard.core.wal.WalCorruptException;
import io.garboard.lifecycle.startup.DirState;
import io.garboard.lifecycle.startup.StartEnvironment;
import io.garboard.lifecycle.startup.StartFlags;
import io.garboard.lifecycle.startup.Startup;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Reads the data directory of a member that does not run. */
public record StoppedDirectory(
        Disk disk, StartFlags flags, Startup.Host host, Locks locks, StartEnvironment environment) {

    /** Keeps a member from starting on a directory. */
    public interface Locks {
        Closeable lock(DataDir dir) throws IOException;
    }

    /**
     * Writes its state into a snapshot file, and opens that.
     *
     * @param lenient whether the engine alone will do if no start can apply the WAL
     */
    @SuppressWarnings("try") // the lock is only held
    public SavedState save(Path directory, Path file, boolean lenient, Consumer<String> warnings)
            throws IOException, StorageException {
        DataDir dir = DataDir.of(disk, directory, null);
        try (Closeable lock = locks.lock(dir)) {
            String backend = new Startup(dir, flags, ClusterSettings.found(List.of()), host).prepare();
            DirState state = DirState.inspect(dir);
            if (state.engine() == DirState.Engine.CORRUPT) {
                throw new IOException("the member in " + directory + " has found corruption in its backend:"
                        + " restore from a snapshot or another member");
            } else if (state.engine() == DirState.Engine.ABSENT
                    || state.backend().isEmpty()) {
                throw new IOException(
                        dir.path(Name.STORAGE) + " holds no readable data: restore from a snapshot or another member");
            } else if (!backend.equals(state.backend())) {
                throw new IOException(
                        dir.path(Name.ENGINE) + " is corrupt, or names a backend that is not installed: '"
                                + state.backend()
                                + "'. If the member has used that backend, add its plug-in to --plugin-dir. Otherwise correct the file");
            }
            try (StateMachineStorage engine = host.engines(backend).open(dir.path(Name.STORAGE));
                    ReadView view = engine.openReadView()) {
                StoppedMember.save(view, lastIndex(state, lenient, warnings), file);
            }
            return SavedState.open(file, false);
        }
    }

    /** The entry that the engine must have applied. */
    private long lastIndex(DirState state, boolean lenient, Consumer<String> warnings) throws IOException {
        try {
            if (!lenient || (state.hasWal() && !state.obsolete())) {
                return LogBootstrap.lastIndex(
                        environment.wal(state.dir()), state.dir().wal());
            }
        } catch (WalCorruptException e) {
            if (!lenient) {
                throw e;
            }
        }
        warnings.accept("only the backend is restored: writes that are only in the WAL are lost");
        return 0;
    }
}
