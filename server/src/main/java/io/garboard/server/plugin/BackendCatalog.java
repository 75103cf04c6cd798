package io.garboard.server.plugin;

import io.garboard.server.config.ConfigException;
import io.garboard.server.flags.Suggestions;
import io.garboard.spi.storage.StateMachineStorageProvider;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The available backends, built-in and from plug-ins, by name. */
public final class BackendCatalog {

    private static final String EMBEDDED = "the distribution";

    private final Map<String, StateMachineStorageProvider> providers = new TreeMap<>();
    private final Map<String, String> sources = new TreeMap<>();

    private BackendCatalog() {}

    /**
     * Loads the built-in backends and, if {@code pluginDir} is given, those of its plug-ins.
     *
     * @throws ConfigException if a plug-in cannot be loaded, or two backends have the same name
     */
    public static BackendCatalog load(@Nullable Path pluginDir) throws ConfigException {
        BackendCatalog catalog = new BackendCatalog();
        ClassLoader host = BackendCatalog.class.getClassLoader();
        for (StateMachineStorageProvider provider : ServiceLoader.load(StateMachineStorageProvider.class, host)) {
            catalog.add(new PluginContext(host).wrap(StateMachineStorageProvider.class, provider), EMBEDDED);
        }
        if (pluginDir != null) {
            for (var found : PluginFolder.load(StateMachineStorageProvider.class, pluginDir, host)) {
                catalog.add(found.provider(), found.source().toString());
            }
        }
        return catalog;
    }

    private void add(StateMachineStorageProvider provider, String source) throws ConfigException {
        String name = provider.name();
        if (providers.putIfAbsent(name, provider) != null) {
            throw new ConfigException(
                    "two backends are called '" + name + "': one from " + sources.get(name) + ", one from " + source);
        }
        sources.put(name, source);
    }

    public Set<String> names() {
        return Set.copyOf(providers.keySet());
    }

    /** Returns the backend called {@code name}, which must be one of {@link #names}. */
    public StateMachineStorageProvider get(String name) {
        return Objects.requireNonNull(providers.get(name), name);
    }

    /**
     * Returns the backend called {@code name}.
     *
     * @throws ConfigException if there is none; the message lists the available backends
     */
    public StateMachineStorageProvider find(String name) throws ConfigException {
        StateMachineStorageProvider provider = providers.get(name);
        if (provider != null) {
            return provider;
        }
        String message = "unknown --backend '" + name + "'; known: " + String.join(", ", providers.keySet());
        throw new ConfigException(Suggestions.nearest(name, providers.keySet())
                .map(meant -> message + " (did you mean '" + meant + "'?)")
                .orElse(message + ". A third party's backend is found through --plugin-dir"));
    }
}
