package io.garboard.server.plugin;

import io.garboard.server.config.ConfigException;
import io.garboard.spi.backup.BackupStoreProvider;
import io.garboard.spi.encryption.KeyEncryptionServiceProvider;
import io.garboard.spi.storage.StateMachineStorageProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the plug-in folder: each jar in it, and each sub-folder of jars, is one plug-in. */
final class PluginFolder {

    private static final String JAR = ".jar";
    private static final String SERVICES = "META-INF/services/";

    /**
     * The class loaders that have loaded providers, by SPI and state of their jars. A running member loads its plug-ins
     * again to check them, and the JVM lets only one class loader load a native library.
     */
    private static final Map<List<?>, PluginClassLoader> LOADERS = new ConcurrentHashMap<>();

    private PluginFolder() {}

    private static final List<Class<?>> SPIS =
            List.of(StateMachineStorageProvider.class, KeyEncryptionServiceProvider.class, BackupStoreProvider.class);

    record Found<T>(T provider, Path source) {}

    /**
     * Loads the providers of one SPI from {@code folder}, sorted by file name. Their class loaders are never closed,
     * since a plug-in may load classes at any time.
     *
     * @throws ConfigException if the folder cannot be read, a plug-in has no provider of any SPI, or a provider cannot
     *     be loaded
     */
    static <T> List<Found<T>> load(Class<T> spi, Path folder, ClassLoader host) throws ConfigException {
        if (!Files.isDirectory(folder)) {
            throw new ConfigException("--plugin-dir " + folder + " is not a directory");
        }
        List<Found<T>> found = new ArrayList<>();
        for (Path entry : list(folder)) {
            if (Files.isDirectory(entry) && !belongsToVolume(entry)) {
                List<Path> jars =
                        list(entry).stream().filter(PluginFolder::isJar).toList();
                if (!jars.isEmpty()) {
                    found.addAll(loadOne(spi, entry, jars, host));
                }
            } else if (isJar(entry)) {
                found.addAll(loadOne(spi, entry, List.of(entry), host));
            }
        }
        return found;
    }

    /** The kubelet keeps a volume's files in {@code ..NAME} and links to them. Only root can list lost+found. */
    private static boolean belongsToVolume(Path directory) {
        String name = String.valueOf(directory.getFileName());
        return name.startsWith("..") || name.equals("lost+found");
    }

    private static boolean isJar(Path file) {
        return file.toString().endsWith(JAR) && Files.isRegularFile(file);
    }

    private static List<Path> list(Path folder) throws ConfigException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.sorted().toList();
        } catch (IOException | UncheckedIOException e) {
            throw new ConfigException("cannot read plugin directory " + folder + ": " + e, e);
        }
    }

    private static <T> List<Found<T>> loadOne(Class<T> spi, Path source, List<Path> jars, ClassLoader host)
            throws ConfigException {
        URL[] urls = new URL[jars.size()];
        List<Object> key = new ArrayList<>(List.of(spi, host));
        for (int i = 0; i < urls.length; i++) {
            urls[i] = url(jars.get(i));
            key.add(stamp(jars.get(i)));
        }
        PluginClassLoader loader = LOADERS.get(key);
        if (loader == null) {
            loader = new PluginClassLoader(String.valueOf(source.getFileName()), urls, host);
        }
        List<Found<T>> found = providers(spi, source, loader);
        LOADERS.put(key, loader);
        return found;
    }

    /** Returns a text that changes when the jar is written, replaced or made unreadable. */
    private static String stamp(Path jar) throws ConfigException {
        try {
            BasicFileAttributes attributes = Files.readAttributes(jar, BasicFileAttributes.class);
            return jar + " " + attributes.fileKey() + " " + attributes.size() + " " + attributes.lastModifiedTime()
                    + " " + Files.isReadable(jar);
        } catch (IOException e) {
            throw new ConfigException("cannot read plugin " + jar + ": " + e, e);
        }
    }

    private static <T> List<Found<T>> providers(Class<T> spi, Path source, PluginClassLoader loader)
            throws ConfigException {
        List<Found<T>> found = new ArrayList<>();
        try {
            PluginContext context = new PluginContext(loader);
            for (T provider : context.call(() -> ServiceLoader.load(spi, loader).stream()
                    .map(ServiceLoader.Provider::get)
                    .toList())) {
                found.add(new Found<>(context.wrap(spi, provider), source));
            }
        } catch (ServiceConfigurationError | LinkageError e) {
            throw new ConfigException(
                    "plugin " + source + " cannot be loaded: " + e.getMessage() + PluginFailures.missingClassRemedy(e),
                    e);
        }
        if (SPIS.stream().allMatch(any -> loader.findResource(SERVICES + any.getName()) == null)) {
            throw new ConfigException("plugin " + source
                    + " provides neither a backend, nor a key service, nor a backup store: in " + SERVICES
                    + " it has none of " + SPIS.stream().map(Class::getName).collect(Collectors.joining(", ")) + ". "
                    + PluginFailures.LIBRARY_REMEDY);
        }
        return found;
    }

    private static URL url(Path jar) throws ConfigException {
        try {
            return jar.toUri().toURL();
        } catch (MalformedURLException e) {
            throw new ConfigException("cannot read plugin " + jar + ": " + e.getMessage(), e);
        }
    }

    /**
     * Loads one plug-in. The SPI and JSpecify come from the server's class loader, so that both share those types, and
     * the JDK from the platform's. All else comes only from the plug-in, so that it can bundle any library version.
     */
    private static final class PluginClassLoader extends URLClassLoader {

        private static final String SPI_PACKAGE = "io.garboard.spi.";
        private static final String NULLNESS_PACKAGE = "org.jspecify.";

        static {
            registerAsParallelCapable();
        }

        private final ClassLoader host;

        PluginClassLoader(String name, URL[] jars, ClassLoader host) {
            super("plugin-" + name, jars, ClassLoader.getPlatformClassLoader());
            this.host = host;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith(SPI_PACKAGE) || name.startsWith(NULLNESS_PACKAGE)) {
                return host.loadClass(name);
            }
            return super.loadClass(name, resolve);
        }

        // Skip the parent loader, so that its META-INF/services files do not count as the plug-in's.
        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return findResources(name);
        }

        @Override
        public @Nullable URL getResource(String name) {
            URL own = findResource(name);
            return own != null ? own : super.getResource(name);
        }
    }
}
