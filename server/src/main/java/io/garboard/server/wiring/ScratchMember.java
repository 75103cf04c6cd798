package io.garboard.server.wiring;

import io.garboard.config.ErrorText;
import io.garboard.core.backup.SavedState;
import io.garboard.core.compaction.AutoCompaction;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Markers;
import io.garboard.core.datadir.Name;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.RaftMember;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.member.state.MemberObservers;
import io.garboard.core.service.SnapshotStream;
import io.garboard.core.wal.WalCorruptException;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.garboard.lifecycle.restore.Restoration;
import io.garboard.lifecycle.startup.DirState;
import io.garboard.lifecycle.startup.StartEnvironment;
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
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A temporary data directory, on which a member runs alone and without a network for as long as a snapshot takes. Only a running
 * member applies its WAL. Closing deletes the directory.
 */
public final class ScratchMember implements AutoCloseable {

    private final Path directory;
    private final ServerConfig config;
    private final DataDir dir;
    private final Consumer<String> warnings;

    /** @param backendFlags the server's flags for plug-ins and backend options */
    public ScratchMember(Path parent, List<String> backendFlags, Consumer<String> warnings) throws IOException {
        this.warnings = warnings;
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
    public void copy(DataDir source) throws IOException {
        DirState state = DirState.inspect(source);
        if (state.interrupted() != null || state.incomplete()) {
            throw new IOException(
                    "the member in " + source.root()
                            + " was replacing its data: use another member, a kept copy that garboard inspect lists, or the backups");
        } else if (!source.hasWal()) {
            throw new IOException("there is no WAL in " + source.wal() + ": give the member's --wal-dir");
        } else if (state.engine() != DirState.Engine.PRESENT) {
            throw new IOException(
                    "the backend in " + source.root() + " is missing or corrupt: use another member, or the backups");
        }
        // A member that was restored has no lock file until it starts.
        try (FileChannel lockFile =
                source.has(Name.LOCK) ? FileChannel.open(source.path(Name.LOCK), StandardOpenOption.READ) : null) {
            if (lockFile != null && lockFile.tryLock(0, Long.MAX_VALUE, true) == null) {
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
        if (state.obsolete() || source.has(Name.SUPERSEDED) || state.exclusion() != null) {
            warnings.accept(
                    "this member's cluster has gone on without it, so it lacks the later writes: compare another member, or the backups");
        } else if (lacksEntries()) {
            warnings.accept("this member's WAL has lost acknowledged writes: compare another member, or the backups");
        }
    }

    private boolean lacksEntries() throws IOException {
        try {
            return LogBootstrap.lacksEntries(StartEnvironment.system().wal(dir), dir.wal());
        } catch (WalCorruptException e) {
            // The start repairs it without a loss, or fails.
            return false;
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
            awaitReplay(member);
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
        } catch (ConfigException | StorageException e) {
            throw new IOException(ErrorText.of(e), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        // The plain copy needs the room.
        dir.disk().deleteTree(dir.path(Name.MEMBER));
        return SavedState.open(file, false);
    }

    /** A long replay outlasts a request's timeout. */
    private static void awaitReplay(RaftMember member) throws IOException, InterruptedException {
        while (true) {
            long appliedIndex = member.membership().status().appliedIndex();
            try {
                member.ready().get();
                return;
            } catch (ExecutionException e) {
                if (member.membership().status().appliedIndex() == appliedIndex) {
                    throw new IOException(
                            "this member was removed, or had not received its cluster's data yet: use another member, or the backups",
                            e);
                }
            }
        }
    }

    /** Commands have no log. */
    private void halt(String reason, Throwable cause) {
        warnings.accept(reason + ": use another member, or the backups");
        try {
            close();
        } catch (IOException e) {
            warnings.accept("delete " + directory + ": " + ErrorText.of(e));
        }
        new HaltingFaultHandler().halt(reason, cause);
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
                        this::halt);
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
