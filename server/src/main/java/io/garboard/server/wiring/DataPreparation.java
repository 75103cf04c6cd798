package io.garboard.server.wiring;

import io.garboard.core.selfmanaged.MemberData;
import io.garboard.proxy.StartTimeoutExtension;
import io.garboard.proxy.StartupProbes;
import io.garboard.proxy.WarmUp;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.DirectoryVolume;
import io.garboard.server.launch.ServerAssembly.Prepared;
import io.garboard.server.launch.StartException;
import io.garboard.server.logging.ErrorText;
import io.garboard.server.plugin.BackendCatalog;
import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What happens to a data directory before a member starts on it: an import from etcd, or a change of backend. */
final class DataPreparation {
    private static final Logger LOG = LoggerFactory.getLogger(DataPreparation.class);

    private DataPreparation() {}

    @FunctionalInterface
    private interface Change {
        void run() throws IOException;
    }

    static Prepared run(ServerConfig config, WarmUp warmUp)
            throws StartException, ConfigException, InterruptedException {
        BackendCatalog catalog = BackendCatalog.load(config.pluginDir());
        StateMachineStorageProvider wanted = catalog.find(config.backend());
        DataDirectory data = null;
        try {
            EtcdImport etcd = new EtcdImport(config);
            etcd.recover();
            if (etcd.isDue()) {
                etcd.check();
                change(config, warmUp, "importing etcd's data", () -> etcd.run(wanted));
            }
            etcd.warnOfEtcdsFiles();
            data = DataDirectory.open(config.dataDir(), config.walDir());
            finishReplacement(config, data);
            if (config.selfManaged() != null && new MemberData(new DirectoryVolume(data)).isObsolete()) {
                // It is never opened again, so its plug-in may be gone.
                return new Prepared(data, wanted);
            }
            StateMachineStorageProvider current = BackendChoice.current(data, catalog);
            if (current != null && !config.backendNamed()) {
                return new Prepared(data, current);
            }
            if (current != null && !current.name().equals(wanted.name())) {
                return new Prepared(data, convert(config, warmUp, data, current, wanted));
            }
            return new Prepared(data, wanted);
        } catch (IOException e) {
            if (data != null) {
                data.close();
            }
            throw new StartException(ErrorText.of(e), e);
        }
    }

    /** Returns the backend to start on. A self-managed member must start to have corrupt data repaired or replaced. */
    private static StateMachineStorageProvider convert(
            ServerConfig config,
            WarmUp warmUp,
            DataDirectory data,
            StateMachineStorageProvider from,
            StateMachineStorageProvider to)
            throws IOException, InterruptedException {
        try {
            change(config, warmUp, "converting the backend", () -> BackendChoice.convert(config, data, from, to));
            return to;
        } catch (IOException e) {
            if (config.selfManaged() == null
                    || !(e.getCause() instanceof StorageException cause
                            && cause.kind() == StorageException.Kind.CORRUPT)) {
                throw e;
            }
            LOG.warn(
                    "cannot convert corrupt data to {}, so the member stays on {} until its next start: {}",
                    to.name(),
                    from.name(),
                    cause.getMessage());
            return from;
        }
    }

    private static void finishReplacement(ServerConfig config, DataDirectory data) throws IOException {
        DirectoryVolume volume = new DirectoryVolume(data);
        if (config.selfManaged() != null) {
            new MemberData(volume).recover();
        } else if (MemberData.isInterrupted(volume.root())) {
            throw new IOException("a self-managed member was replacing the data in " + data.root()
                    + ": start it with --self-managed again, or move that directory aside");
        }
    }

    /** Checks the configuration first, and keeps the kubelet and systemd waiting meanwhile. */
    @SuppressWarnings("try") // the resources are only held
    private static void change(ServerConfig config, WarmUp warmUp, String activity, Change change)
            throws IOException, InterruptedException {
        warmUp.await();
        try (StartTimeoutExtension systemd = new StartTimeoutExtension(System.getenv("NOTIFY_SOCKET"))) {
            Preflight.check(config);
            try (StartupProbes probes = new StartupProbes(config.proxy().api(), activity)) {
                change.run();
            }
        }
    }
}
