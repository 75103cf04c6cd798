package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.cluster.ClusterUnderLoad;
import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.Restores;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster of the last release upgrades member by member. */
@Tag("conformance")
class UpgradeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @TempDir
    private Path directory;

    private static String currentTimelines(String backups) throws Exception {
        return Tool.GARBOARD
                .output("backup", "list", backups)
                .lines()
                .filter(line -> !line.endsWith("(replaced)"))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .distinct()
                .collect(Collectors.joining(" "));
    }

    /** A member of the last release neither knows how to bump nor may miss a bump, also if it is new. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveredClusterRollsBack(boolean isForced) throws Exception {
        Path jar = Release.latest().serverJar();
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 2)) {
            ServerProcess first = cluster.member(1);
            Etcdctl etcdctl = new Etcdctl(first.endpoint());
            etcdctl.insist("put", "before", "v");
            if (isForced) {
                cluster.members().forEach(ServerProcess::kill);
            } else {
                String snapshot = directory.resolve("saved.db").toString();
                etcdctl.insist("snapshot", "save", snapshot);
                Restores.replaceData(cluster.members(), "snapshot", "restore", snapshot);
                cluster.member(2).startWithoutWaiting();
            }
            String flag = "--force-new-cluster=" + isForced;
            first.startWithoutWaiting(flag);
            first.awaitReady();
            etcdctl.insist("put", "after", "v");
            String state = state(first);
            assertThat(state).containsPattern("\"Revision\" : \\d{13}");

            first.kill();
            first.startWithoutWaiting(flag);
            first.awaitReady();
            assertThat(state(first)).as("after a restart").isEqualTo(state);

            for (ServerProcess member : cluster.running()) {
                member.stop();
                member.release(jar);
                member.start();
            }
            ServerProcess added = cluster.newcomer(ServerKind.GARBOARD_LMDB, cluster.running());
            Await.until(
                    PATIENCE,
                    cluster::logTails,
                    () -> etcdctl.run("member", "add", added.name(), "--peer-urls=" + added.peerUrl())
                                    .exitCode()
                            == 0);
            added.release(jar);
            added.start();
            for (ServerProcess member : cluster.running()) {
                assertThat(state(member)).as(member.name()).isEqualTo(state);
            }
        }
    }

    /** The keys, the revision and the hash. */
    private static String state(ServerProcess member) throws Exception {
        Etcdctl etcdctl = new Etcdctl(member.endpoint());
        String keys = etcdctl.insist("get", "", "--from-key", "-w", "fields").out();
        return keys.replaceAll("\"(ClusterID|MemberID|RaftTerm)\".*", "")
                + etcdctl.insist("endpoint", "hashkv").out().split(", ", -1)[1];
    }

    @Test
    void rollingUpgradeLosesNoWriteAndLeavesOneBackupLineage() throws Exception {
        Path jar = Release.latest().serverJar();
        Path store = Files.createDirectory(directory.resolve("store"));
        String backups = "--backup-config="
                + Files.writeString(
                        directory.resolve("backup.yaml"),
                        "store: {type: directory, path: " + store + "}\nchanges: 1s\n");
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of("secrets/"));
        List<ServerKind> kinds =
                List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE, ServerKind.GARBOARD_LMDB);
        try (ClusterProcesses cluster =
                ClusterProcesses.launch(kinds, member -> member.release(jar), backups, keys.flag())) {
            try (ClusterUnderLoad load =
                    new ClusterUnderLoad(cluster.members(), cluster::logTails, new SplittableRandom(1))) {
                for (ServerProcess member : cluster.members()) {
                    cluster.awaitBackup();
                    member.stop();
                    member.release(null);
                    member.start();
                    // So that both releases lead, and write backups, beside the other.
                    cluster.etcdctl().run("move-leader", cluster.hexIdOf(member));
                    load.awaitWrites("after " + member.name());
                }
                load.finish();
            }
            cluster.etcdctl().insist("put", "secrets/last", Secrets.NEEDLE);
            // A deposed leader's last upload can look like a second history until the next audit.
            Await.until(
                    PATIENCE, cluster::logTails, () -> currentTimelines(backups).matches("[0-9a-f]{16}"));
            cluster.awaitBackup();
        }
        try (ServerProcess restored = ServerProcess.prepare(ServerKind.GARBOARD_LMDB, keys.flag())) {
            Tool.GARBOARD.output(
                    "backup",
                    "restore",
                    backups,
                    "--data-dir",
                    restored.dataDirectory().toString());
            restored.start();
            assertThat(new Etcdctl(restored.endpoint())
                            .insist("get", "secrets/last")
                            .out())
                    .contains(Secrets.NEEDLE);
        }
    }
}
