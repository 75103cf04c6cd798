package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.cluster.ClusterUnderLoad;
import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Release;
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
