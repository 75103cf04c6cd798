package io.garboard.server.config;

import io.garboard.lifecycle.startup.StartFlags;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Everything one member needs to know, validated.
 *
 * @param dataDir where everything is kept; need not exist yet
 * @param walDir where the log is kept if not in the data directory
 * @param backend the name of the storage engine's provider
 * @param backendNamed whether the operator chose it; otherwise existing data keeps its backend
 * @param pluginDir where further providers are looked for
 * @param selfManaged null without {@code --self-managed}
 * @param initialCorruptCheck whether the data is compared with the other members' before clients are served
 * @param encryptionConfig the file that says what is encrypted and how; null for none
 * @param backupConfig the file that says where backups are kept; null for none
 * @param warnings sentences for the log: flags that change nothing, variables that were not recognized
 */
public record ServerConfig(
        Path dataDir,
        @Nullable Path walDir,
        String backend,
        boolean backendNamed,
        @Nullable Path pluginDir,
        CoreFlags core,
        ProxyFlags proxy,
        InitialCluster initialCluster,
        @Nullable SelfManagedFlags selfManaged,
        boolean initialCorruptCheck,
        @Nullable Path encryptionConfig,
        @Nullable Path backupConfig,
        LoggingConfig logging,
        List<String> warnings) {

    public ServerConfig {
        warnings = List.copyOf(warnings);
    }

    /**
     * The flags that decide how the member starts.
     *
     * @param installed the names of all backends, of which {@code found} is the one that {@link #backend} means
     */
    public StartFlags startFlags(String found, Set<String> installed) {
        return new StartFlags(
                core.name(),
                found,
                backendNamed,
                installed,
                initialCluster.existing(),
                core.cluster().forceNew(),
                core.dropsDamagedRows(),
                selfManaged == null ? null : selfManaged.first());
    }
}
