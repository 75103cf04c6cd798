package io.garboard.server.wiring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.core.datadir.BackendOpener;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Markers;
import io.garboard.core.datadir.Name;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.wal.FileDisk;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WalOptions;
import io.garboard.core.wal.WriteAheadLog;
import io.garboard.encryption.local.LocalKeyFile;
import io.garboard.lifecycle.restore.Bump;
import io.garboard.lifecycle.startup.Bootstrap;
import io.garboard.lifecycle.startup.DirState;
import io.garboard.lifecycle.startup.StartEnvironment;
import io.garboard.lifecycle.startup.StartFlags;
import io.garboard.lifecycle.startup.Startup;
import io.garboard.proxy.WarmUp;
import io.garboard.proxy.peer.RemoteMembers;
import io.garboard.server.config.ConfigLoader;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.ExitCode;
import io.garboard.server.launch.StartException;
import io.garboard.server.offline.OfflineRestore;
import io.garboard.server.plugin.BackendCatalog;
import io.garboard.server.plugin.ConfiguredBackends;
import io.garboard.server.preflight.ImportChecks;
import io.garboard.spi.storage.EngineMarker;
import io.garboard.spi.storage.StateMachineStorage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A start that fails, or was interrupted, leaves data that the old configuration can serve. */
class ServerHostTest {
    private static final WarmUp WARM_UP = WarmUp.start(false);

    @TempDir
    Path directory;

    private ServerConfig config(String... flags) throws Exception {
        List<String> all = new ArrayList<>(List.of(
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:0"));
        all.addAll(List.of(flags));
        return ConfigLoader.validate(ConfigLoader.parse(all, Map.of()));
    }

    private void prepare(String... flags) throws Exception {
        new ServerHost(config(flags), WARM_UP).prepare().data().close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--encryption-config=DIR/missing | --encryption-config",
                "--encryption-config=DIR/no-key.yaml | no-kek",
                "--encryption-config=DIR/no-service.yaml | --encryption-config",
                "--encryption-config=DIR/bad-previous.yaml | previousKeyServices",
                "--backup-config=DIR/missing | --backup-config",
                "--cert-file=DIR/junk --key-file=DIR/junk | junk",
                "--peer-cert-file=DIR/junk --peer-key-file=DIR/junk | junk",
                "--listen-client-urls=TAKEN | cannot listen",
                "--listen-client-http-urls=TAKEN | cannot listen",
                "--listen-peer-urls=TAKEN | cannot listen",
                "--listen-metrics-urls=TAKEN | cannot listen",
                "--listen-client-urls=unix://DIR/missing/socket | cannot listen",
                "--backend-option=unknown=1 | unknown"
            })
    void aWrongConfigurationConvertsNothing(String flags, String error) throws Exception {
        Path storage = directory.resolve("data/member/storage");
        try (DataDirectory data = DataDirectory.open(DataDirectory.at(directory.resolve("data"), null))) {
            try (StateMachineStorage backend = new ServerHost(config(), WARM_UP)
                    .backends("lmdb")
                    .open(data.dir().path(Name.STORAGE))) {
                LogBootstrap.initializeRestored(backend);
            }
        }
        Files.writeString(directory.resolve("junk"), "junk");
        Files.writeString(
                directory.resolve("no-key.yaml"), "keyService: {provider: local, keyFile: " + directory + "/no-kek}");
        Files.writeString(
                directory.resolve("no-service.yaml"),
                "keyService: {provider: kmsv2, endpoint: 'unix://" + directory + "/no-socket'}");
        new LocalKeyFile(directory.resolve("kek"), new SecureRandom(), InstantSource.system()).create();
        Files.writeString(
                directory.resolve("bad-previous.yaml"),
                "keyService: {provider: local, keyFile: " + directory
                        + "/kek}\npreviousKeyServices: [{provider: kms-v2, endpoint: no-scheme}]");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            String[] wrong = ("--backend=sqlite " + flags)
                    .replace("TAKEN", "http://127.0.0.1:" + taken.getLocalPort())
                    .replace("DIR", directory.toString())
                    .split(" ");
            assertThatThrownBy(() -> prepare(wrong)).hasMessageContaining(error).hasMessageContaining("fix this");
        }
        assertThat(EngineMarker.owner(storage)).contains("lmdb");

        prepare("--backend=sqlite");
        assertThat(EngineMarker.owner(storage)).contains("sqlite");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--listen-peer-urls=TAKEN | --listen-peer-urls: cannot listen",
                "--listen-client-urls=TAKEN | --listen-client-urls: cannot listen",
                "--listen-client-http-urls=TAKEN | --listen-client-http-urls: cannot listen",
                "--listen-metrics-urls=TAKEN | --listen-metrics-urls: cannot listen",
                "--console-listen-url=TAKEN | --console-listen-url: cannot listen",
                "--cert-file=DIR/missing --key-file=DIR/junk | --cert-file: ",
                "--cert-file=DIR/junk --key-file=DIR/junk | --cert-file, --key-file: ",
                "--peer-cert-file=DIR/junk --peer-key-file=DIR/junk --peer-trusted-ca-file=DIR/missing | --peer-trusted-ca-file: "
            })
    void aFirstStartThatFailsNamesItsFlagAndBootstrapsNothing(String flags, String error) throws Exception {
        Files.writeString(directory.resolve("junk"), "junk");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            ServerConfig config = config(flags.replace("TAKEN", "http://127.0.0.1:" + taken.getLocalPort())
                    .replace("DIR", directory.toString())
                    .split(" "));
            MemberAssembly assembly = MemberAssembly.warmingUp(false);
            var prepared = assembly.prepare(config);
            try (DataDirectory data = prepared.data()) {
                assertThatThrownBy(() -> assembly.start(config, data, prepared.backend(), (_, _) -> {}, _ -> {}))
                        .hasMessageStartingWith(error.strip());
                assertThat(DirState.inspect(data.dir()).identity()).isNull();
            }
        }
    }

    private void check(boolean hasData, String flag) throws Exception {
        ServerHost host = new ServerHost(config(flag), WARM_UP);
        try (DataDirectory data = host.prepare().data()) {
            if (hasData) {
                WriteAheadLog.create(
                                StartEnvironment.system().wal(data.dir()),
                                data.dir().wal(),
                                new WalIdentity(1, 2),
                                LogPosition.START,
                                WalOptions.DEFAULT.withSmallSegments())
                        .close();
            }
            host.check().backup().close();
        }
    }

    private void assertExits(int exitCode, boolean hasData, String flag) {
        assertThatThrownBy(() -> check(hasData, flag))
                .isInstanceOfSatisfying(
                        StartException.class, e -> assertThat(e.exitCode()).isEqualTo(exitCode));
    }

    @Test
    void onlyAMemberWithoutDataGivesUpOnAPortThatIsTaken() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            String flag = "--listen-client-urls=http://127.0.0.1:" + taken.getLocalPort();
            assertExits(ExitCode.REMOVED, false, flag);
            assertExits(ExitCode.START_FAILED, true, flag);
        }
    }

    @Test
    void minutesThatMayMeanMonthsRefuseAnImportButNoRestart() throws Exception {
        String flag = "--backup-config="
                + Files.writeString(
                        directory.resolve("backup.yaml"),
                        "store: {type: directory, path: '" + directory + "'}\nkeep: 3m");

        assertThatThrownBy(() -> new ImportChecks(config(flag)).flags()).hasMessageContaining("minutes or months");
        check(true, flag);
    }

    @Test
    void anImportNeedsMoreMemoryWithBackups() throws Exception {
        String flag = "--backup-config="
                + Files.writeString(
                        directory.resolve("backup.yaml"), "store: {type: directory, path: '" + directory + "'}");

        assertThat(new ImportChecks(config()).memory(65_000, 256 << 20)).isNotEmpty();
        assertThatThrownBy(() -> new ImportChecks(config(flag)).memory(65_000, 256 << 20))
                .hasMessageContaining("raise the memory limit");
    }

    /** No listener opens on that address, which is reserved for documentation. */
    @Test
    void anOpenPeerPortRefusesOnlyABootstrap() throws Exception {
        String open = "--listen-peer-urls=http://192.0.2.1:1";
        ServerConfig config = config(open, "--client-cert-auth");
        DataDir dir = DataDirectory.at(directory.resolve("data"), null);
        DataDirectory.open(dir).close();
        RemoteMembers nobody = new RemoteMembers(null);
        ClusterSettings settings = config.core().cluster();
        Startup.Plan empty = new Startup.Plan("lmdb", settings, null);
        assertThatThrownBy(() -> ClusterBootstrap.of(config, empty, dir, nobody))
                .hasMessageContainingAll("http://192.0.2.1:1", "--allow-open-ports");
        Bootstrap.Result allowed =
                ClusterBootstrap.of(config(open, "--client-cert-auth", "--allow-open-ports"), empty, dir, nobody);

        ServerConfig managed =
                config(open, "--client-cert-auth", "--self-managed", "--initial-cluster=default=http://localhost:2380");
        Startup.Plan founding = new Startup.Plan("lmdb", allowed.settings(), allowed.identity());
        assertThatThrownBy(() -> ClusterBootstrap.of(managed, founding, dir, nobody))
                .hasMessageContaining("--allow-open-ports");

        Startup.Plan restart = new Startup.Plan("lmdb", settings, allowed.identity());
        for (ServerConfig existing : List.of(config, managed)) {
            assertThat(ClusterBootstrap.of(existing, restart, dir, nobody).identity())
                    .isEqualTo(allowed.identity());
        }
    }

    @Test
    void corruptDataStaysOnItsBackendToBeRepaired() throws Exception {
        try (DataDirectory data = DataDirectory.open(DataDirectory.at(directory.resolve("data"), null))) {
            BackendCatalog.load(null)
                    .find("lmdb")
                    .open(config().core().storage(data.dir().path(Name.STORAGE)))
                    .close();
            try (DirectoryStream<Path> files =
                    Files.newDirectoryStream(data.dir().path(Name.STORAGE), "*.mdb")) {
                Files.writeString(files.iterator().next(), "corrupt".repeat(5_000));
            }
        }
        for (String managed : List.of("--self-managed=false", "--self-managed")) {
            var prepared = new ServerHost(config("--backend=sqlite", managed), WARM_UP).prepare();
            prepared.data().close();
            assertThat(prepared.backend().name()).isEqualTo("lmdb");
        }
    }

    private void create(String files) throws IOException {
        for (String name : files.split(" ", -1)) {
            Path file = directory.resolve("data").resolve(name);
            Files.createDirectories(file.getParent());
            Files.createFile(file);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "member/snap/db member.unfinished/LOCK, true, member/snap/db",
        "member.importing/snap/db member.unfinished/IMPORTED, true, member/snap/db",
        "member.importing/snap/db member/IMPORTED member/storage/x, false, etcd-before-import/snap/db",
        "member.importing/snap/db member/IMPORTED member/storage/x etcd-before-import/x, false, etcd-before-import-2/snap/db"
    })
    void anInterruptedImportIsRepeatedOrCompleted(String files, boolean repeated, String database) throws Exception {
        create(files);
        DataDir dir = DataDirectory.at(directory.resolve("data"), null);
        Startup startup = new Startup(
                dir,
                StartFlags.plain("lmdb", Set.of("lmdb")),
                config().core().cluster(),
                new Startup.Host() {
                    @Override
                    public BackendOpener backends(String backend) {
                        throw new AssertionError("no engine is opened");
                    }

                    @Override
                    public void lock() throws IOException {
                        dir.markers().set(Markers.Flag.LOCK, true);
                    }
                },
                () -> 0);

        if (repeated) {
            assertThatThrownBy(() -> startup.prepare(null)).hasMessageContaining("to import it");
        } else {
            startup.prepare(null);
        }

        assertThat(dir.has(Name.LOCK)).as("etcd's directory gets no lock file").isEqualTo(!repeated);
        assertThat(directory.resolve("data").resolve(database)).exists();
    }

    @Test
    void anImportThatWasUndoneHalfwayStartsNoEmptyCluster() throws Exception {
        create("etcd-before-import/snap/db");
        for (int start = 0; start < 2; start++) {
            assertThatThrownBy(this::prepare).hasMessageContaining("but no member");
        }
    }

    private void restoreAs(String... flags) throws Exception {
        OfflineRestore.into(config(flags)).make(new Bump.None(), (_, _) -> 1);
    }

    /** What a plug-in shows when an option that names its database is missing or wrong. */
    @ParameterizedTest
    @CsvSource({"empty, it is empty", "foreign, belongs to another WAL", "no WAL, there is no WAL"})
    void aSourceThatIsNotTheMembersDataReplacesNothing(String source, String error) throws Exception {
        restoreAs();
        Path storage = directory.resolve("data/member/storage");
        Path real = Files.move(storage, directory.resolve("real"));
        if (source.equals("foreign")) {
            restoreAs("--data-dir=" + directory.resolve("other"));
            Files.move(directory.resolve("other/member/storage"), storage);
        } else {
            new ServerHost(config(), WARM_UP).backends("lmdb").open(storage).close();
        }
        if (source.equals("no WAL")) {
            Files.move(directory.resolve("data/member/wal"), directory.resolve("wal"));
        }
        Path only = Files.move(real, storage.resolve("prod"));

        assertThatThrownBy(() -> prepare("--backend=sqlite")).hasMessageContaining(error);
        assertThat(only).isNotEmptyDirectory();
    }

    @Test
    void eachBackendOfASwapGetsItsOwnOptions() throws Exception {
        restoreAs();
        Path secret = Files.writeString(directory.resolve("secret"), "\uFEFFhunter2\r\n");
        assertThatThrownBy(() -> prepare("--backend=sqlite", "--backend-option=map-size-bytes@file=" + secret))
                .hasMessageContaining("map-size-bytes: 'xxxxx'");

        String[] flags = {"--backend=sqlite", "--backend-option=map-size-bytes=0,max-readers=600,lmdb:max-readers=700"};
        ConfiguredBackends backends = ConfiguredBackends.of(config(flags), BackendCatalog.load(null));
        assertThat(backends.optionsOf("lmdb")).isEqualTo(Map.of("map-size-bytes", "0", "max-readers", "700"));
        assertThat(backends.optionsOf("sqlite")).isEqualTo(Map.of("max-readers", "600"));
        prepare(flags);
        assertThat(EngineMarker.owner(directory.resolve("data/member/storage"))).contains("sqlite");
    }

    @Test
    void aValueMayHoldCommas() throws Exception {
        Path file = Files.writeString(directory.resolve("c.yaml"), "backend-option: {a: 'x,y=\"1\"', b: '\"2\"'}");
        for (String flag : List.of("--backend-option=a=\"x,y=\"\"1\"\"\", b=\"2\"", "--config-file=" + file)) {
            assertThat(config(flag).core().backendOptions().plain()).isEqualTo(Map.of("a", "x,y=\"1\"", "b", "\"2\""));
        }
        Files.writeString(file, "backend-option:\n  a: |\n    x\n    y\n");
        assertThat(config("--config-file=" + file).core().backendOptions().plain())
                .containsEntry("a", "x\ny");
        assertThatThrownBy(() -> config("--backend-option=password=a,hunter2"))
                .hasMessageContaining("double quotes")
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void aNewBackendThatShowsRowsIsRefused() throws Exception {
        restoreAs();
        ConfiguredBackends backends = ConfiguredBackends.of(config(), BackendCatalog.load(null));
        Path live = directory.resolve("data/member/storage");
        BackendOpener external = BackendOpener.verified(new FileDisk(), _ -> backends.open("lmdb", live));
        assertThatThrownBy(() -> external.open(directory.resolve("new"))).hasMessageContaining("is not empty");
        external.open(live).close();
    }
}
