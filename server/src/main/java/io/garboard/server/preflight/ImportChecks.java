package io.garboard.server.preflight;

import io.garboard.core.datadir.DataDir;
import io.garboard.core.quota.MemoryLimit;
import io.garboard.core.restore.StoppedEtcd;
import io.garboard.core.task.HeapBudget;
import io.garboard.encryption.config.KeyServiceCatalog;
import io.garboard.lifecycle.startup.DirState;
import io.garboard.lifecycle.startup.EtcdImport;
import io.garboard.lifecycle.startup.ImportSpace;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.config.UpstreamProxyConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.StartException;
import io.garboard.server.plugin.ConfiguredEncryption;
import java.io.IOException;

/**
 * Read-only checks of whether etcd's data can be imported, which can run while etcd is running. A check returns a
 * description of its result, or throws an exception that names a remedy.
 */
public record ImportChecks(ServerConfig config) {

    /** Estimated key index memory for a key of Kubernetes' usual length, with a few revisions. */
    private static final long INDEX_BYTES_PER_KEY = 220;

    /** The least memory with which the launcher starts a server. */
    private static final long MEMORY_BYTES_MIN = 192L << 20;

    /** Checks all settings but the TLS files and the backend's options. */
    public String flags() throws IOException {
        Preflight.checkSettings(config, StartChecks.Kind.TLS);
        return "Garboard accepts them";
    }

    /** Checks the settings of {@code garboard proxy}. */
    public static String flags(UpstreamProxyConfig proxy) throws IOException {
        try {
            KeyServiceCatalog catalog = ConfiguredEncryption.keyServices(proxy.encryptionConfig(), proxy.pluginDir());
            Preflight.tryKeyService(
                    catalog, ConfiguredEncryption.read(proxy.encryptionConfig(), catalog, proxy.kubernetes()));
        } catch (StartException e) {
            throw new IOException(e.getMessage(), e);
        }
        return "garboard proxy accepts them";
    }

    /** Fails if the etcd at {@code endpoint} belongs to another cluster than the configured data directory. */
    public void requireCluster(long clusterId, String endpoint) throws IOException {
        long ownId;
        try {
            ownId = StoppedEtcd.identity(config.dataDir()).clusterId();
        } catch (IOException _) {
            // dataDirectory() reports an unreadable data directory.
            return;
        }
        if (ownId != clusterId) {
            throw new IOException(endpoint + " is another etcd: it belongs to cluster " + Long.toHexString(clusterId)
                    + ", and " + config.dataDir() + " to cluster " + Long.toHexString(ownId)
                    + ". Give this etcd's --endpoints");
        }
    }

    /** Whether Garboard already runs on the data directory, so that there is nothing to import. */
    public boolean isImported() {
        try {
            return DirState.inspect(dir()).content() == DirState.Content.GARBOARD;
        } catch (IOException _) {
            // dataDirectory() reports an unreadable data directory.
            return false;
        }
    }

    public String dataDirectory() throws IOException {
        if (config.dataDir().toAbsolutePath().normalize().endsWith("server/db/etcd")) {
            throw new IOException(config.dataDir()
                    + " is managed by k3s or RKE2, which open etcd's files themselves, so it cannot be imported in place:"
                    + " run Garboard as their external datastore (see k3s.md)");
        }
        if (DirState.inspect(dir()).content() != DirState.Content.ETCD) {
            throw new IOException(
                    config.dataDir()
                            + " is not the data directory of an etcd member, or also holds Garboard's data: run this on the member's node, as a user who can read that directory");
        }
        EtcdImport.checkLayout(dir());
        var _ = StoppedEtcd.identity(config.dataDir());
        return config.dataDir() + " can be imported in place";
    }

    public String diskSpace(long dataBytes, int members) throws IOException {
        long neededBytes = ImportSpace.bytesNeededBefore(dataBytes, members);
        ImportSpace.require(dir(), neededBytes);
        return (neededBytes >> 20) + " MiB are needed, and " + (dir().disk().usableBytes(dir().root()) >> 20)
                + " MiB are free";
    }

    public String quota(long dataBytes) throws IOException {
        Preflight.checkQuota(config, dataBytes);
        return "the data takes " + (dataBytes >> 20) + " MiB";
    }

    public String memory(long keys, long availableBytes) throws IOException {
        // Each byte of the index needs three of the heap.
        long indexBytes =
                keys * INDEX_BYTES_PER_KEY + (config.backupConfig() == null ? 0 : HeapBudget.BACKUP_BYTES / 3);
        long suggestedBytes = Math.max(MEMORY_BYTES_MIN, MemoryLimit.suggestedContainerBytes(indexBytes, 0));
        // The suggested size allows the keys to double, so require only the size suggested for half as many.
        if (availableBytes < Math.max(MEMORY_BYTES_MIN, MemoryLimit.suggestedContainerBytes(indexBytes / 2, 0))) {
            throw new IOException((availableBytes >> 20) + " MiB are too little for " + keys
                    + " keys: raise the memory limit to " + (suggestedBytes >> 20) + "Mi");
        }
        return (availableBytes >> 20) + " MiB are enough for " + keys + " keys";
    }

    private DataDir dir() {
        return DataDirectory.at(config.dataDir(), config.walDir());
    }
}
