package io.garboard.server.wiring;

import io.garboard.core.wal.FileDisk;
import io.garboard.lifecycle.restore.Restoration;
import io.garboard.lifecycle.restore.StoppedDirectory;
import io.garboard.lifecycle.startup.StartEnvironment;
import io.garboard.lifecycle.startup.StartFlags;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.plugin.BackendCatalog;
import java.io.IOException;

/** Gives the restore commands the backends and the identity that a member's flags name. */
public final class OfflineRestore {

    private OfflineRestore() {}

    public static Restoration into(ServerConfig config) throws IOException {
        try {
            return new Restoration(
                    DataDirectory.at(config.dataDir(), config.walDir()),
                    ConfiguredBackends.of(config, BackendCatalog.load(config.pluginDir()))
                            .engines(config.backend()),
                    new ClusterBootstrap(config).founding(),
                    StartEnvironment.system());
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    public static StoppedDirectory reader(ServerConfig config) throws IOException {
        try {
            BackendCatalog catalog = BackendCatalog.load(config.pluginDir());
            return new StoppedDirectory(
                    new FileDisk(),
                    StartFlags.plain(config.backend(), catalog.names()),
                    ConfiguredBackends.of(config, catalog)::engines,
                    dir -> DataDirectory.open(dir)::close,
                    StartEnvironment.system());
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
