package io.garboard.server.wiring;

import io.garboard.config.ErrorText;
import io.garboard.core.backup.SavedState;
import io.garboard.core.compaction.AutoCompaction;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Name;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.RaftMember;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.member.state.MemberObservers;
import io.garboard.core.service.SnapshotStream;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.garboard.lifecycle.restore.Restoration;
import io.garboard.lifecycle.startup.Lifecycle;
import io.garboard.lifecycle.startup.Mode;
import io.garboard.lifecycle.startup.Need;
import io.garboard.lifecycle.startup.StartEnvironment;
import io.garboard.lifecycle.startup.Startup;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ConfigLoader;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.flags.FlagException;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.HaltingFaultHandler;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * A temporary data directory in which a single member runs, without a network, just long enough to take a snapshot.
 * This is needed because only a running member applies its WAL. Closing deletes the directory.
 */
public final class ScratchMember implements AutoCloseable {

    private final Path directory;
    private final ServerConfig config;
    private final DataDir dir;
    private final ConfiguredBackends backends;
    private final Consumer<String> warnings;

    public ScratchMember(Path parent, ConfiguredBackends backends, Consumer<String> warnings) throws IOException {
        this.warnings = warnings;
        this.backends = backends;
        directory = Files.createTempDirectory(parent, ".garboard-");
        config = config(directory, List.of());
        dir = DataDirectory.at(directory, null);
    }

    /** Returns the backends as configured by the given {@code --plugin-dir} and {@code --backend-option} flags. */
    public static ConfiguredBackends backends(List<String> backendFlags) throws IOException {
        return OfflineRestore.backends(config(Path.of("."), backendFlags));
    }

    private static ServerConfig config(Path directory, List<String> moreFlags) throws IOException {
        List<String> flags = new ArrayList<>(List.of(
                "--data-dir=" + directory, "--force-new-cluster", "--unsafe-no-fsync", "--quota-backend-bytes=-1"));
        flags.addAll(moreFlags);
        try {
            return ConfigLoader.validate(ConfigLoader.parse(flags, Map.of()));
        } catch (ConfigException | FlagException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    public Restoration restoration() throws IOException {
        return OfflineRestore.into(config, backends);
    }

    DataDir dir() {
        return dir;
    }

    /** Returns the snapshot's path. A {@link SavedState} opened from it stays readable after {@link #close}. */
    Path snapshotFile() {
        return directory.resolve("snapshot.db");
    }

    void finishInterruptedSwap() throws IOException {
        var unused = lifecycle().begin();
    }

    /** Starts the member, applies its whole WAL, and returns a snapshot of the result. */
    public SavedState snapshot() throws IOException {
        Path file = snapshotFile();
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
        } catch (StorageException e) {
            throw new IOException(ErrorText.of(e), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        // Free the disk space, which the caller needs for the exported copy of the snapshot.
        dir.disk().deleteTree(dir.path(Name.MEMBER));
        return SavedState.open(file, false);
    }

    /** Waits until the WAL is applied. Retries while there is progress, as a long replay exceeds a request timeout. */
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

    /** Deletes the directory and halts. Reports the reason as a warning, since logging is off in CLI commands. */
    private void halt(String reason, Throwable cause) {
        warnings.accept(reason + ": use another member, or the backups");
        try {
            close();
        } catch (IOException e) {
            warnings.accept("delete " + directory + ": " + ErrorText.of(e));
        }
        new HaltingFaultHandler().halt(reason, cause);
    }

    private Lifecycle lifecycle() {
        return new Lifecycle(
                dir,
                config.startFlags(config.backend(), backends.catalog().names()),
                config.core().cluster(),
                backends::backends,
                StartEnvironment.system());
    }

    private RaftMember start() throws IOException, StorageException {
        Lifecycle lifecycle = lifecycle();
        dir.disk().createDirectories(dir.path(Name.SNAP));
        Need need = ((Need.Configure) lifecycle.begin()).then().with(Mode.Plain.WITHOUT_PEERS);
        while (true) {
            Need.Open open = (Need.Open) need;
            Startup.Plan plan = open.plan();
            try {
                return RaftMember.start(
                        config.core().member(Objects.requireNonNull(plan.identity()), plan.settings(), dir.wal()),
                        MemberEnvironment.system(),
                        lifecycle.open(plan),
                        AutoCompaction.off(),
                        MemberObservers.NONE,
                        this::halt);
            } catch (IOException | StorageException e) {
                need = open.failed().with(e);
                if (need instanceof Need.End) {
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
