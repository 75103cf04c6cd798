package io.garboard.server.wiring;

import io.garboard.config.ErrorText;
import io.garboard.core.backup.SavedState;
import io.garboard.core.compaction.AutoCompaction;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Markers;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.RaftMember;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.member.state.MemberObservers;
import io.garboard.core.service.SnapshotStream;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.garboard.lifecycle.restore.Restoration;
import io.garboard.lifecycle.startup.Startup;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ConfigLoader;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.flags.FlagException;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.HaltingFaultHandler;
import io.garboard.server.plugin.BackendCatalog;
import io.garboard.spi.files.DurableFiles;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

/**
 * A temporary data directory, on which a member runs alone and without a network for as long as a snapshot takes. Only a running
 * member applies its WAL. Closing deletes the directory.
 */
public final class ScratchMember implements AutoCloseable {

    private final Path directory;
    private final ServerConfig config;
    private final DataDir dir;

    /** @param backendFlags the server's flags for plug-ins and backend options */
    public ScratchMember(Path parent, List<String> backendFlags) throws IOException {
        directory = Files.createTempDirectory(parent, ".garboard-");
        List<String> flags = new ArrayList<>(List.of(
                "--data-dir=" + directory, "--force-new-cluster", "--unsafe-no-fsync", "--quota-backend-bytes=-1"));
        flags.addAll(backendFlags);
        try {
            config = ConfigLoader.validate(ConfigLoader.parse(flags, Map.of()));
        } catch (ConfigException | FlagException e) {
            Files.delete(directory);
            throw new IOException(e.getMessage(), e);
        }
        dir = DataDirectory.at(directory, null);
    }

    public Restoration restoration() throws IOException {
        return OfflineRestore.into(config);
    }

    /** Takes the data of a member that does not run, and leaves that as it is. */
    @SuppressWarnings("try") // the lock is only held
    public void copy(DataDir source) throws IOException {
        if (new Swap(source).interrupted() != null || source.has(Name.INCOMPLETE)) {
            throw new IOException(
                    "the member in " + source.root()
                            + " was replacing its data: use another member, a kept copy that garboard inspect lists, or the backups");
        } else if (!source.hasWal()) {
            throw new IOException("there is no WAL in " + source.wal() + ": give the member's --wal-dir");
        }
        try (FileChannel lockFile = FileChannel.open(source.path(Name.LOCK), StandardOpenOption.READ);
                FileLock lock = lockFile.tryLock(0, Long.MAX_VALUE, true)) {
            if (lock == null) {
                throw new IOException(
                        "a member is running in " + source.root() + ": stop it first, or use snapshot save");
            }
            dir.markers().set(Markers.Flag.LOCK, true);
            copyTree(source.path(Name.STORAGE), dir.path(Name.STORAGE));
            copyTree(source.path(Name.SNAP), dir.path(Name.SNAP));
            for (String name : source.walFiles()) {
                copyTree(source.wal().resolve(name), dir.wal().resolve(name));
            }
        }
    }

    private static void copyTree(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from, FileVisitOption.FOLLOW_LINKS)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path target = to.resolve(from.relativize(file));
                DurableFiles.createDirectories(Objects.requireNonNull(target.getParent()));
                Files.copy(file, target);
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** The state after the last entry in the WAL. */
    public SavedState snapshot() throws IOException {
        Path file = directory.resolve("snapshot.db");
        try (RaftMember member = start();
                OutputStream out = Files.newOutputStream(file)) {
            member.ready().get();
            Semaphore ready = new Semaphore(0);
            SnapshotStream stream = member.backup().changesAfter(0, ready::release);
            while (!stream.isComplete()) {
                SnapshotResponse piece = stream.poll();
                EtcdError failure = stream.failure();
                if (piece != null) {
                    piece.getBlob().writeTo(out);
                } else if (failure != null) {
                    throw new IOException("the data cannot be read: " + failure.text());
                } else if (!stream.isComplete()) {
                    ready.acquire();
                }
            }
            stream.close();
        } catch (ConfigException | ExecutionException | StorageException e) {
            throw new IOException(ErrorText.of(e), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        // The plain copy needs the room.
        dir.disk().deleteTree(dir.path(Name.MEMBER));
        return SavedState.open(file, false);
    }

    private RaftMember start() throws IOException, ConfigException, StorageException {
        BackendCatalog catalog = BackendCatalog.load(config.pluginDir());
        Startup startup = new Startup(
                dir,
                config.startFlags(catalog.find(config.backend()).name(), catalog.names()),
                config.core().cluster(),
                ConfiguredBackends.of(config, catalog)::engines);
        dir.disk().createDirectories(dir.path(Name.SNAP));
        var unused = startup.prepare();
        while (true) {
            Startup.Plan plan = startup.next();
            try {
                return RaftMember.start(
                        config.core().member(Objects.requireNonNull(plan.identity()), plan.settings(), dir.wal()),
                        MemberEnvironment.system(),
                        startup.open(plan),
                        AutoCompaction.off(),
                        MemberObservers.NONE,
                        new HaltingFaultHandler());
            } catch (IOException | StorageException e) {
                if (!startup.recovers(e)) {
                    throw e;
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        dir.disk().deleteTree(directory);
    }
}
