package io.garboard.server.wiring;

import io.garboard.core.backup.SavedState;
import io.garboard.core.backup.StoppedMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Engines;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.member.bootstrap.WalBinding;
import io.garboard.core.startup.Bootstrap;
import io.garboard.core.startup.DirState;
import io.garboard.core.startup.StartFlags;
import io.garboard.core.startup.Startup;
import io.garboard.core.wal.FileDisk;
import io.garboard.core.wal.MarkerFiles;
import io.garboard.core.wal.WalCorruptException;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.StagedMember;
import io.garboard.server.plugin.BackendCatalog;
import io.garboard.server.plugin.OtherProviders;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes the data directory of a member out of a saved state. The file is checked before anything is written, and the
 * member appears in its place when it is whole.
 */
public final class Restoration {

    private Restoration() {}

    /**
     * How it is done.
     *
     * @param skipHash see {@link SavedState#open}
     * @param bumpRevisions see {@link SavedState#fill}
     */
    public record Options(boolean skipHash, long bumpRevisions) {}

    /**
     * Restores.
     *
     * @param config of the member, as its first start would have it
     * @param leftBytes hears how much is still to come
     * @return the revision that the new cluster begins with
     * @throws IOException if there is something in the member's place, the file is damaged, or the disk fails
     */
    public static long run(
            ServerConfig config, Path file, Options options, LongConsumer leftBytes, Consumer<String> warnings)
            throws IOException {
        if (Files.isDirectory(file) && DirState.isGarboards(DataDirectory.at(file, null))) {
            return make(config, options.bumpRevisions(), (engine, work) -> {
                try (SavedState state =
                        saveStopped(config, file, work.resolve("snapshot.db"), options.skipHash(), warnings)) {
                    state.corruptionWarning().ifPresent(warnings);
                    splitWarning(config, state.voters()).ifPresent(warnings);
                    return state.fill(engine, options.bumpRevisions(), leftBytes);
                }
            });
        }
        // Unpacking must not fill the volume of a running member.
        StagedMember.requireEmpty(DataDirectory.at(config.dataDir(), config.walDir()));
        // A container's /tmp may be small, or count as memory.
        Path volume = config.dataDir().toAbsolutePath();
        while (!Files.isDirectory(volume)) {
            volume = Objects.requireNonNull(volume.getParent());
        }
        try (SavedState state = SavedState.open(file, options.skipHash(), volume)) {
            if (Files.isRegularFile(file)) {
                state.corruptionWarning().ifPresent(warnings);
            }
            splitWarning(config, state.voters()).ifPresent(warnings);
            if (options.skipHash()) {
                // With an equal hash it is what was saved.
                var unused = state.check();
            }
            return make(
                    config,
                    options.bumpRevisions(),
                    (engine, work) -> state.fill(engine, options.bumpRevisions(), leftBytes));
        }
    }

    /** etcd's manuals restore without naming the members, and so make a cluster of each. */
    public static Optional<String> splitWarning(ServerConfig config, int savedVoters) {
        return savedVoters > 1 && config.initialCluster().members().size() == 1
                ? Optional.of(
                        "the saved cluster has " + savedVoters
                                + " voting members, and the restored one has only this one, whatever"
                                + " --initial-cluster the server is given later. Run this on several machines, and each becomes a cluster of its own."
                                + " To restore them as one, give this command --name, --initial-advertise-peer-urls and the whole --initial-cluster")
                : Optional.empty();
    }

    /** @param lenient whether the engine alone will do if no start can apply the WAL */
    private static SavedState saveStopped(
            ServerConfig config, Path directory, Path file, boolean lenient, Consumer<String> warnings)
            throws IOException, StorageException {
        DataDir dir = DataDirectory.at(directory, null);
        try (DataDirectory data = DataDirectory.open(dir)) {
            BackendCatalog catalog = BackendCatalog.load(config.pluginDir());
            Startup.Host host = ConfiguredBackends.of(config, catalog)::engines;
            String backend = new Startup(
                            data.dir(),
                            StartFlags.plain(config.backend(), catalog.names()),
                            config.core().cluster(),
                            host)
                    .prepare();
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
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** The entry that the engine must have applied. */
    private static long lastIndex(DirState state, boolean lenient, Consumer<String> warnings) throws IOException {
        try {
            if (!lenient || (state.hasWal() && !state.obsolete())) {
                return LogBootstrap.lastIndex(state.dir().wal());
            }
        } catch (WalCorruptException e) {
            if (!lenient) {
                throw e;
            }
        }
        warnings.accept("only the backend is restored: writes that are only in the WAL are lost");
        return 0;
    }

    /** Puts rows into an engine. */
    interface Filling {

        /**
         * Returns the last revision.
         *
         * @param work an empty directory, which is deleted afterwards
         */
        long run(StateMachineStorage engine, Path work) throws IOException, StorageException;
    }

    /** Makes a member whose rows come from anywhere; returns the revision that it begins with. */
    static long make(ServerConfig config, long bumpRevisions, Filling filling) throws IOException {
        try (StagedMember made = StagedMember.create(DataDirectory.at(config.dataDir(), config.walDir()))) {
            Engines engines = ConfiguredBackends.of(config, BackendCatalog.load(config.pluginDir()))
                    .engines(config.backend());
            Bootstrap.Result founded = new ClusterBootstrap(config).founding();
            long revision = fill(engines, made, 0, filling);
            LogBootstrap.create(
                    made.wal(), founded.identity(), founded.settings().founders());
            new Swap(made.dir()).commitMember();
            return revision + bumpRevisions;
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** @param salt see {@link LogBootstrap#begin(StateMachineStorage, long)} */
    static long fill(Engines engines, StagedMember made, long salt, Filling filling) throws IOException {
        try (DataDirectory.Work work = made.work()) {
            StateMachineStorage engine = engines.open(made.storage());
            try {
                long revision = filling.run(engine, work.directory());
                WalBinding.create(engine, new MarkerFiles(new FileDisk(), made.wal()), new SecureRandom());
                LogBootstrap.begin(engine, salt);
                return revision;
            } finally {
                engine.close();
            }
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * Writes a saved state into another file, with its values in clear.
     *
     * @param encryptionConfig names the key service that has the key
     * @param pluginDir where that may be
     * @return how many values were encrypted
     */
    public static long decrypt(Path file, Path target, Path encryptionConfig, @Nullable Path pluginDir)
            throws IOException {
        try (SavedState state = SavedState.open(file, false)) {
            return EncryptionWiring.decrypt(state, target, encryptionConfig, OtherProviders.keyServices(pluginDir));
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
