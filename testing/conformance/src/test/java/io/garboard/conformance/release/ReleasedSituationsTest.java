package io.garboard.conformance.release;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What released servers have left behind opens whole: clusters, alarms, backups, snapshots and interrupted steps. The
 * script {@code record}, beside the archives, says how each was made.
 */
@Tag("conformance")
class ReleasedSituationsTest {
    private static final Path ARCHIVES = Path.of("src/test/resources/released/situations");

    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @TempDir
    private Path directory;

    private static List<String> archives(String situation) throws IOException {
        try (Stream<Path> files = Files.list(ARCHIVES)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(situation + ".tar.xz"))
                    .sorted()
                    .toList();
        }
    }

    static List<String> clusters() throws IOException {
        return archives("cluster");
    }

    static List<String> quotas() throws IOException {
        return archives("quota");
    }

    static List<String> backups() throws IOException {
        return archives("backups");
    }

    static List<String> imports() throws IOException {
        return archives("import");
    }

    static List<String> restores() throws IOException {
        return archives("restore");
    }

    @ParameterizedTest
    @MethodSource("clusters")
    void aStoppedClusterStartsOnThisRelease(String archive) throws Exception {
        String[] flags = extract(archive);
        try (ClusterProcesses cluster = ClusterProcesses.prepare(ServerKind.GARBOARD_LMDB, 3, flags)) {
            for (ServerProcess member : cluster.members()) {
                Files.move(directory.resolve(member.name()), member.dataDirectory());
                member.become(null);
                member.startWithoutWaiting();
            }
            for (ServerProcess member : cluster.members()) {
                member.awaitReady();
                assertServesWhatTheReleaseDid(member);
                assertHashIsTheReleases(member);
            }
            // Only a command format above the first can carry this.
            assertThat(cluster.etcdctl().insist("user", "add", "root:password").err())
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource("quotas")
    void aRunawayStaysRefusedAndOthersWrite(String archive) throws Exception {
        extract(archive);
        try (ServerProcess server = member("--quota-backend-bytes=" + (2 << 20))) {
            server.start();
            assertServesWhatTheReleaseDid(server);
            assertHashIsTheReleases(server);
            Etcdctl etcdctl = new Etcdctl(server.endpoint());
            assertThat(etcdctl.insist("alarm", "list").out()).contains("NOSPACE");
            // The stored alarm refuses all ConfigMaps, and this release only the runaway's namespace.
            Await.until(
                    PATIENCE,
                    server::logTail,
                    () -> etcdctl.insist("put", "/registry/configmaps/shop/a", "v")
                                    .exitCode()
                            == 0);
            int[] name = {0};
            Await.eagerly(
                    PATIENCE,
                    server::logTail,
                    () -> etcdctl.insist("put", "/registry/configmaps/runaway/new-" + ++name[0], "x".repeat(30_000))
                            .err()
                            .contains("database space exceeded"));
            assertThat(etcdctl.insist("put", "/registry/pods/shop/db", "v").out())
                    .isEqualTo("OK\n");
        }
    }

    @ParameterizedTest
    @MethodSource("backups")
    void aBackupStoreAndASnapshotRestore(String archive) throws Exception {
        String[] flags = extract(archive);
        for (List<String> restore : List.of(
                List.of("backup", "restore", backupFlag()),
                List.of("snapshot", "restore", directory.resolve("saved.db").toString()))) {
            try (ServerProcess server = ServerProcess.prepare(ServerKind.GARBOARD_LMDB, flags)) {
                List<String> command = new ArrayList<>(restore);
                command.addAll(List.of("--bump-revision=0", "--data-dir=" + server.dataDirectory()));
                Tool.GARBOARD.output(command.toArray(String[]::new));
                server.start();
                assertServesWhatTheReleaseDid(server);
            }
        }
    }

    /** etcd 3.6 panics on a later cluster version than its own, and c9857fa0 is the last release that recorded one. */
    @Test
    void anOldSnapshotIsExportedWithoutItsClusterVersion() throws Exception {
        extract("c9857fa0-backups.tar.xz");
        Path saved = directory.resolve("saved.db");
        Path exported = directory.resolve("exported.db");
        Tool.GARBOARD.output("snapshot", "export", saved.toString(), exported.toString());
        assertThat(Files.readString(saved, ISO_8859_1)).contains("clusterVersion3.7");
        assertThat(Files.readString(exported, ISO_8859_1)).doesNotContain("clusterVersion");
        try (ServerProcess etcd = ServerProcess.prepare(ServerKind.ETCD)) {
            Tool.ETCDUTL.output(
                    "snapshot",
                    "restore",
                    exported.toString(),
                    "--data-dir=" + etcd.dataDirectory(),
                    "--initial-cluster=default=" + etcd.peerUrl(),
                    "--initial-advertise-peer-urls=" + etcd.peerUrl());
            etcd.start();
            assertServesWhatTheReleaseDid(etcd);
        }
    }

    @ParameterizedTest
    @MethodSource("imports")
    void anUnfinishedImportIsCompleted(String archive) throws Exception {
        extract(archive);
        assertThat(directory.resolve("m1/member.unfinished")).exists();
        try (ServerProcess server = member()) {
            server.start();
            assertServesWhatTheReleaseDid(server);
        }
    }

    @ParameterizedTest
    @MethodSource("restores")
    void anUnfinishedRestoreIsCompleted(String archive) throws Exception {
        extract(archive);
        try (ServerProcess server = member("--self-managed", backupFlag(), "--restore-id=back")) {
            Path decided = server.dataDirectory().resolve("member/wal/decided-restore-back");
            assertThat(decided).doesNotExist();
            server.start();
            assertThat(decided).exists();
            // The restore has moved the revision ahead.
            assertThat(served(server))
                    .filteredOn(line -> !line.startsWith("\"Revision\""))
                    .isEqualTo(expected().subList(1, expected().size()));
        }
    }

    /** Unpacks the archive, and returns the flags that its values need. */
    private String[] extract(String archive) throws Exception {
        ReleasedDataTest.tar("-xf", ARCHIVES.resolve(archive), "--no-same-owner", "-C", directory);
        String keys = keyService("kek");
        return keys.isEmpty()
                ? new String[0]
                : new String[] {"--encryption-config=" + Files.writeString(directory.resolve("encryption.yaml"), keys)};
    }

    private String keyService(String file) {
        Path key = directory.resolve(file);
        return Files.exists(key) ? "keyService: {provider: local, keyFile: " + key + "}\n" : "";
    }

    private String backupFlag() throws IOException {
        String store = "store: {type: directory, path: " + directory.resolve("store") + "}\n";
        return "--backup-config="
                + Files.writeString(directory.resolve("backup.yaml"), store + keyService("backup.key"));
    }

    private ServerProcess member(String... flags) throws IOException {
        ServerProcess server =
                ClusterProcesses.prepare(ServerKind.GARBOARD_LMDB, 1, flags).member(1);
        Files.move(directory.resolve("m1"), server.dataDirectory());
        server.become(null);
        return server;
    }

    private List<String> expected() throws IOException {
        return Files.readAllLines(directory.resolve("expected"));
    }

    private static List<String> served(ServerProcess server) throws Exception {
        return new Etcdctl(server.endpoint())
                .insist("get", "", "--from-key", "-w", "fields")
                .out()
                .lines()
                .filter(line -> !line.matches("\"(ClusterID|MemberID|RaftTerm)\".*"))
                .toList();
    }

    private void assertServesWhatTheReleaseDid(ServerProcess server) throws Exception {
        assertThat(served(server))
                .anyMatch(line -> line.contains(Secrets.NEEDLE))
                .isEqualTo(expected());
    }

    private void assertHashIsTheReleases(ServerProcess server) throws Exception {
        assertThat(new Etcdctl(server.endpoint())
                        .insist("endpoint", "hashkv")
                        .out()
                        .split(", ", -1)[1]
                        .strip())
                .isEqualTo(Files.readString(directory.resolve("hashkv")).strip());
    }
}
