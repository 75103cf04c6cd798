package io.garboard.server.plugin;

import io.garboard.backup.BackupProviders;
import io.garboard.encryption.config.KeyServiceCatalog;
import io.garboard.server.config.ConfigException;
import io.garboard.spi.backup.BackupStoreProvider;
import io.garboard.spi.encryption.KeyEncryptionServiceProvider;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/** Loads the providers of key services and backup stores. {@link BackendCatalog} loads those of backends. */
public final class OtherProviders {

    private OtherProviders() {}

    /**
     * Loads the built-in key services and, if {@code pluginDir} is given, those of its plug-ins.
     *
     * @throws ConfigException if a plug-in cannot be loaded, or two services have the same name
     */
    public static KeyServiceCatalog keyServices(@Nullable Path pluginDir) throws ConfigException {
        try {
            return new KeyServiceCatalog(find(KeyEncryptionServiceProvider.class, pluginDir));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Loads the built-in and plug-in providers of backup stores, and of the key services that encrypt backups. */
    public static BackupProviders backups(@Nullable Path pluginDir) throws ConfigException {
        return new BackupProviders(find(BackupStoreProvider.class, pluginDir), keyServices(pluginDir));
    }

    private static <T> List<T> find(Class<T> spi, @Nullable Path pluginDir) throws ConfigException {
        ClassLoader host = OtherProviders.class.getClassLoader();
        List<T> found = new ArrayList<>();
        ServiceLoader.load(spi, host).forEach(provider -> found.add(new PluginContext(host).wrap(spi, provider)));
        if (pluginDir != null) {
            PluginFolder.load(spi, pluginDir, host).forEach(plugin -> found.add(plugin.provider()));
        }
        return found;
    }
}
