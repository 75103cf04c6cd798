package io.garboard.server.wiring;

import io.garboard.proxy.StartupProbes;
import io.garboard.proxy.WarmUp;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.ServerAssembly.Prepared;
import io.garboard.server.launch.StartException;
import io.garboard.server.logging.ErrorText;
import io.garboard.server.plugin.BackendCatalog;
import io.garboard.spi.storage.StateMachineStorageProvider;
import java.io.IOException;

/** What happens to a data directory before a member starts on it: an import from etcd, or a change of backend. */
final class DataPreparation {
    private DataPreparation() {}

    @SuppressWarnings("try") // the probes are only held
    static Prepared run(ServerConfig config, WarmUp warmUp)
            throws StartException, ConfigException, InterruptedException {
        BackendCatalog catalog = BackendCatalog.load(config.pluginDir());
        StateMachineStorageProvider wanted = catalog.find(config.backend());
        DataDirectory data = null;
        try {
            EtcdImport etcd = new EtcdImport(config);
            etcd.recover();
            if (etcd.isDue()) {
                try (StartupProbes probes = probes(config, warmUp, "importing etcd's data")) {
                    etcd.run(wanted);
                }
            }
            data = DataDirectory.open(config.dataDir(), config.walDir());
            StateMachineStorageProvider current = BackendChoice.current(data, catalog);
            if (current != null && !config.backendNamed()) {
                return new Prepared(data, current);
            }
            if (current != null && !current.name().equals(wanted.name())) {
                try (StartupProbes probes = probes(config, warmUp, "converting the backend")) {
                    BackendChoice.convert(config, data, current, wanted);
                }
            }
            return new Prepared(data, wanted);
        } catch (IOException e) {
            if (data != null) {
                data.close();
            }
            throw new StartException(ErrorText.of(e), e);
        }
    }

    private static StartupProbes probes(ServerConfig config, WarmUp warmUp, String activity)
            throws IOException, InterruptedException {
        warmUp.await();
        config.proxy().generateCertificates();
        return new StartupProbes(config.proxy().api(), activity);
    }
}
