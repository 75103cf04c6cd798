package io.garboard.server.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.backup.BackupConfig;
import io.garboard.backup.BackupProviders;
import io.garboard.server.config.ConfigException;
import io.garboard.spi.backup.BackupStoreProvider;
import io.garboard.spi.encryption.KeyEncryptionServiceProvider;
import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.spi.storage.StorageConfig;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.jar.JarOutputStream;
import java.util.zip.ZipEntry;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackendCatalogTest {

    private static final String SERVICE = "META-INF/services/" + StateMachineStorageProvider.class.getName();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void theEmbeddedBackendsAreThere() throws Exception {
        BackendCatalog catalog = BackendCatalog.load(null);
        assertThat(catalog.find("lmdb").name()).isEqualTo("lmdb");
        assertThat(catalog.find("sqlite").name()).isEqualTo("sqlite");
    }

    @Test
    void unknownBackendErrorListsTheKnownOnes() throws Exception {
        BackendCatalog catalog = BackendCatalog.load(null);
        assertThatThrownBy(() -> catalog.find("lmbd"))
                .isInstanceOf(ConfigException.class)
                .hasMessage("unknown --backend 'lmbd'; known: lmdb, sqlite (did you mean 'lmdb'?)");
        assertThatThrownBy(() -> catalog.find("rocksdb")).hasMessageEndingWith("found through --plugin-dir");
    }

    @Test
    void aJarInTheFolderIsAPlugInWithItsOwnClasses() throws Exception {
        Path plugins = Files.createDirectory(directory.resolve("plugins"));
        pluginJar(plugins.resolve("third.jar"), "third");
        StateMachineStorageProvider provider = BackendCatalog.load(plugins).find("third");
        ClassLoader loader = provider.getClass().getClassLoader();
        assertThat(loader).isNotSameAs(BackendCatalog.class.getClassLoader());
        assertThat(loader.loadClass(StateMachineStorageProvider.class.getName()))
                .isSameAs(StateMachineStorageProvider.class);
        assertThatThrownBy(() -> loader.loadClass(BackendCatalog.class.getName()))
                .isInstanceOf(ClassNotFoundException.class);
    }

    @Test
    void aPlugInKeepsItsClassLoaderUntilItsJarChanges() throws Exception {
        Path plugins = Files.createDirectory(directory.resolve("plugins"));
        pluginJar(plugins.resolve("third.jar"), "third");
        ClassLoader first =
                BackendCatalog.load(plugins).find("third").getClass().getClassLoader();
        pluginJar(plugins.resolve("other.jar"), "other");
        assertThat(BackendCatalog.load(plugins).find("third").getClass().getClassLoader())
                .isSameAs(first);

        pluginJar(directory.resolve("next.jar"), "fourth");
        Files.move(directory.resolve("next.jar"), plugins.resolve("third.jar"), StandardCopyOption.REPLACE_EXISTING);
        assertThat(BackendCatalog.load(plugins).names()).contains("fourth").doesNotContain("third");
    }

    @Test
    void aSubFolderIsOnePlugInOfSeveralJars() throws Exception {
        Path plugins = Files.createDirectories(directory.resolve("plugins/fourth"));
        pluginJar(plugins.resolve("a.jar"), "fourth");
        jar(plugins.resolve("library.jar"), Map.of());
        Files.createDirectory(plugins.resolveSibling("empty"));
        Files.writeString(plugins.resolveSibling("README.txt"), "not a jar");
        assertThat(BackendCatalog.load(plugins.getParent()).find("fourth").options())
                .isEmpty();
    }

    @Test
    void aVolumesOwnDirectoriesAreNoPlugIns() throws Exception {
        // As the kubelet lays out a ConfigMap or a Secret.
        Path plugins = directory.resolve("plugins");
        Path version = Files.createDirectories(plugins.resolve("..2027_01_03"));
        pluginJar(version.resolve("third.jar"), "third");
        Files.createSymbolicLink(plugins.resolve("..data"), version.getFileName());
        Files.createSymbolicLink(plugins.resolve("third.jar"), Path.of("..data/third.jar"));
        // Only root can list this one, so a jar stands for the error.
        jar(Files.createDirectory(plugins.resolve("lost+found")).resolve("x.jar"), Map.of());

        assertThat(BackendCatalog.load(plugins).names()).contains("third");
    }

    @Test
    void twoOfOneNameAreRefused() throws Exception {
        Path plugins = Files.createDirectory(directory.resolve("plugins"));
        pluginJar(plugins.resolve("mine.jar"), "lmdb");
        assertThatThrownBy(() -> BackendCatalog.load(plugins))
                .hasMessage("two backends are called 'lmdb': one from the distribution, one from "
                        + plugins.resolve("mine.jar"));
    }

    @Test
    void aJarWithoutABackendIsRefused() throws Exception {
        jar(directory.resolve("x.jar"), Map.of());
        assertThatThrownBy(() -> BackendCatalog.load(directory))
                .hasMessageContainingAll("provides neither a backend", "one subdirectory");
    }

    @Test
    void aJarThatCannotBeLoadedIsNamed() throws Exception {
        jar(directory.resolve("x.jar"), Map.of(SERVICE, "no.such.Type".getBytes(StandardCharsets.UTF_8)));
        assertThatThrownBy(() -> BackendCatalog.load(directory))
                .hasMessageContaining("plugin " + directory.resolve("x.jar") + " cannot be loaded");
    }

    @Test
    void aMissingFolderIsAnError() {
        assertThatThrownBy(() -> BackendCatalog.load(directory.resolve("nowhere")))
                .hasMessageEndingWith("is not a directory");
    }

    /** One folder serves for all that third parties may provide. */
    @Test
    void keyServicesAndStoresOfBackupsAreFoundThereToo() throws Exception {
        Path plugins = Files.createDirectory(directory.resolve("plugins"));
        pluginJar(plugins.resolve("engine.jar"), "third");
        pluginJar(plugins.resolve("keys.jar"), KeyEncryptionServiceProvider.class, """
                package plugged;
                import io.garboard.spi.encryption.*;
                public class Provider implements KeyEncryptionServiceProvider {
                    public String name() { return "my-keys"; }
                    public java.util.List<KeyServiceOption> options() { return java.util.List.of(); }
                    public KeyEncryptionService open(KeyServiceConfig config) { throw new IllegalStateException(); }
                }
                """);
        pluginJar(plugins.resolve("store.jar"), BackupStoreProvider.class, """
                package plugged;
                import io.garboard.spi.backup.*;
                public class Provider implements BackupStoreProvider {
                    public String name() { return "tape"; }
                    public java.util.Set<String> options() { return java.util.Set.of("drive"); }
                    public BackupStore open(java.util.Map<String, String> options) throws java.io.IOException {
                        throw new java.io.IOException("no tape in " + options.get("drive"));
                    }
                }
                """);
        assertThat(BackendCatalog.load(plugins).find("third").name()).isEqualTo("third");
        assertThat(OtherProviders.keyServices(plugins).names()).contains("my-keys", "local");
        BackupProviders backups = OtherProviders.backups(plugins);
        BackupConfig config = BackupConfig.read(
                Files.writeString(directory.resolve("backup.yaml"), "store: {type: tape, drive: 1}"), backups);
        assertThatThrownBy(() -> backups.open(config)).hasMessage("no tape in 1");
    }

    /** The jar lacks the class Library. */
    @ParameterizedTest
    @ValueSource(strings = {"constructor", "name", "open"})
    void aMissingClassIsNamedWithItsRemedy(String place) throws Exception {
        Path plugins = Files.createDirectory(directory.resolve("plugins"));
        pluginJar(plugins.resolve("third.jar"), StateMachineStorageProvider.class, """
                package plugged;
                import io.garboard.spi.storage.*;
                class Library {}
                public class Provider implements StateMachineStorageProvider {
                    static void at(String place) { if (place.equals("%s")) new Library(); }
                    public Provider() { at("constructor"); }
                    public String name() { at("name"); return "third"; }
                    public java.util.List<StorageOption> options() { return java.util.List.of(); }
                    public StateMachineStorage open(StorageConfig config) { at("open"); return null; }
                }
                """.formatted(place));

        assertThatThrownBy(() -> BackendCatalog.load(plugins)
                        .find("third")
                        .open(new StorageConfig(directory, List.of(), 1, Map.of())))
                .hasMessageContainingAll("plugged.Library", "one subdirectory", "GARBOARD_JAVA_HOME");
    }

    @Test
    void everyKindOfPlugInNamesTheRemedyForAMissingClass() {
        Throwable missing = new NoClassDefFoundError("a/B").initCause(new ClassNotFoundException("a.B"));

        assertThat(List.<Exception>of(
                        PluginFailures.ofBackend("commit", missing),
                        PluginFailures.ofStore("list", missing),
                        PluginFailures.ofKeyService("wrap", missing)))
                .allSatisfy(failure -> assertThat(failure).hasMessageContainingAll("a.B", "one subdirectory"));
    }

    private void pluginJar(Path target, String name) throws Exception {
        pluginJar(target, StateMachineStorageProvider.class, """
                package plugged;
                import io.garboard.spi.storage.*;
                public class Provider implements StateMachineStorageProvider {
                    public String name() { return "%s"; }
                    public java.util.List<StorageOption> options() { return java.util.List.of(); }
                    public StateMachineStorage open(StorageConfig config) { throw new IllegalStateException(); }
                }
                """.formatted(name));
    }

    private void pluginJar(Path target, Class<?> spi, String source) throws Exception {
        Path file = Files.writeString(directory.resolve("Provider.java"), source);
        Path classes = Files.createTempDirectory(directory, "classes");
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        String classPath = Path.of(StateMachineStorageProvider.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .toURI())
                .toString();
        assertThat(compiler.run(
                        null, null, null, "-proc:none", "-cp", classPath, "-d", classes.toString(), file.toString()))
                .isZero();
        jar(
                target,
                Map.of(
                        "plugged/Provider.class",
                        Files.readAllBytes(classes.resolve("plugged/Provider.class")),
                        "META-INF/services/" + spi.getName(),
                        "plugged.Provider".getBytes(StandardCharsets.UTF_8)));
    }

    private static void jar(Path target, Map<String, byte[]> entries) throws Exception {
        try (OutputStream out = Files.newOutputStream(target);
                JarOutputStream jar = new JarOutputStream(out)) {
            jar.putNextEntry(new ZipEntry("META-INF/"));
            for (Map.Entry<String, byte[]> entry : entries.entrySet()) {
                jar.putNextEntry(new ZipEntry(entry.getKey()));
                jar.write(entry.getValue());
            }
        }
    }
}
