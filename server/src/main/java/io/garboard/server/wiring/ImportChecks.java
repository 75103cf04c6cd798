package io.garboard.server.wiring;

import io.garboard.core.datadir.DataDir;
import io.garboard.core.quota.MemoryLimit;
import io.garboard.lifecycle.startup.DirState;
import io.garboard.lifecycle.startup.EtcdImport;
import io.garboard.lifecycle.startup.ImportSpace;
import io.garboard.proxy.tls.PemFile;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.StartException;
import io.garboard.server.plugin.BackendCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/** The checks of an import that can be made beside a running etcd. None changes anything. Each returns what it has found, or fails with a remedy. */
public record ImportChecks(ServerConfig config) {

    /** A key of Kubernetes' usual length, with a few revisions. */
    private static final long INDEX_BYTES_PER_KEY = 220;

    /** Below this, the launcher does not start a server. */
    private static final long MEMORY_BYTES_MIN = 192L << 20;

    public String flags() throws IOException {
        try {
            var unused = ConfiguredBackends.of(config, BackendCatalog.load(config.pluginDir()));
            Preflight.checkEncryption(config);
        } catch (ConfigException | StartException e) {
            throw new IOException(e.getMessage(), e);
        }
        return "Garboard accepts them";
    }

    public String certificates(Instant now) throws IOException {
        List<TlsFile> files = TlsFile.of(config);
        // With --auto-tls, the first start writes these.
        List<TlsFile> unwritten = files.stream()
                .filter(file ->
                        file.path().startsWith(config.dataDir().resolve("fixtures")) && Files.notExists(file.path()))
                .toList();
        if (unwritten.isEmpty()) {
            Preflight.checkTlsFiles(config);
        }
        Instant expiry = Instant.MAX;
        for (TlsFile file : files) {
            if (file.kind().equals("certificate") && !unwritten.contains(file)) {
                Instant notAfter = PemFile.read(file.path())
                        .certificates()
                        .get(0)
                        .getNotAfter()
                        .toInstant();
                if (notAfter.isBefore(now)) {
                    throw new IOException(file.flag() + ": " + file.path() + " has expired on " + notAfter
                            + ", so no new connection works: renew it");
                }
                expiry = Collections.min(List.of(expiry, notAfter));
            }
        }
        return expiry.equals(Instant.MAX) ? "none are configured" : "valid until " + expiry;
    }

    public String dataDirectory() throws IOException {
        if (DirState.inspect(dir()).content() != DirState.Content.ETCD) {
            throw new IOException(
                    config.dataDir()
                            + " does not hold an etcd member's data alone: run this on etcd's node, as a user who can read that directory");
        }
        EtcdImport.checkLayout(dir());
        return config.dataDir() + " can be imported in place";
    }

    public String diskSpace(long dataBytes, int members) throws IOException {
        long neededBytes = ImportSpace.beforehand(dataBytes, members);
        ImportSpace.require(dir(), neededBytes);
        return (neededBytes >> 20) + " MiB are needed, and " + (dir().disk().usableBytes(dir().root()) >> 20)
                + " MiB are free";
    }

    public String quota(long dataBytes) throws IOException {
        Preflight.checkQuota(config, dataBytes);
        return "the data takes " + (dataBytes >> 20) + " MiB";
    }

    public String memory(long keys, long availableBytes) throws IOException {
        long suggestedBytes =
                Math.max(MEMORY_BYTES_MIN, MemoryLimit.suggestedContainerBytes(keys * INDEX_BYTES_PER_KEY, 0));
        // The suggestion is for twice as many keys.
        if (availableBytes
                < Math.max(MEMORY_BYTES_MIN, MemoryLimit.suggestedContainerBytes(keys * INDEX_BYTES_PER_KEY / 2, 0))) {
            throw new IOException((availableBytes >> 20) + " MiB are too little for " + keys
                    + " keys: raise the memory limit to " + (suggestedBytes >> 20) + "Mi");
        }
        return (availableBytes >> 20) + " MiB are enough for " + keys + " keys";
    }

    private DataDir dir() {
        return DataDirectory.at(config.dataDir(), config.walDir());
    }
}
