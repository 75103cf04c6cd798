package io.garboard.server.wiring;

import io.garboard.lifecycle.restore.Restoration;
import io.garboard.lifecycle.startup.StartEnvironment;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.plugin.BackendCatalog;
import java.io.IOException;

/** Sets up the restore commands with the backends and the cluster identity that a member's flags specify. */
public final class OfflineRestore {

    private OfflineRestore() {}

    public static Restoration into(ServerConfig config) throws IOException {
        return into(config, backends(config));
    }

    static Restoration into(ServerConfig config, ConfiguredBackends backends) throws IOException {
        return new Restoration(
                DataDirectory.at(config.dataDir(), config.walDir()),
                backends.backends(config.backend()),
                new ClusterBootstrap(config).newCluster(),
                StartEnvironment.system());
    }

    public static ConfiguredBackends backends(ServerConfig config) throws IOException {
        try {
            return ConfiguredBackends.of(config, BackendCatalog.load(config.pluginDir()));
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
