package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.conformance.cluster.ClusterUnderLoad;
import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.rpc.PutRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A cluster of an earlier release upgrades member by member. */
@Tag("conformance")
class UpgradeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @TempDir
    private Path directory;

    /** The earlier release changes rows without updating their digests, which must not look like corruption afterwards. */
    @Test
    @Tag("slow")
    void aMemberRollsBackAndForwardUntilAllAreUpgraded() throws Exception {
        Path jar = Release.THIRD.serverJar();
        List<ServerKind> kinds = List.of(ServerKind.firstUnderTest(), ServerKind.firstUnderTest());
        try (ClusterProcesses cluster =
                ClusterProcesses.launch(kinds, member -> member.release(jar), "--quota-backend-bytes=" + (8 << 20))) {
            ServerProcess server = cluster.member(1);
            Etcdctl etcdctl = new Etcdctl(server.endpoint());
            for (Path release : new Path[] {null, jar}) {
                server.stop();
                server.release(release);
                server.start();
                etcdctl.insist("put", "/registry/pods/a/b", "1");
            }
            List<String> before;
            try (EtcdClient client = server.connect()) {
                SampleData.write(client);
                before = SampleData.describe(client);
            }
            server.kill();
            server.release(null);
            server.start();
            try (EtcdClient client = server.connect()) {
                assertThat(Insist.on(() -> SampleData.describe(client))).isEqualTo(before);
                PutRequest.Builder large = PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]));
                assertThatThrownBy(() -> IntStream.range(0, 20)
                                .forEach(i -> Insist.on(() -> client.kv()
                                        .put(large.setKey(ByteString.copyFromUtf8("/registry/secrets/a/" + i))
                                                .build()))))
                        .hasMessageContaining("database space exceeded");
            }
            // The other member knows no reserve.
            Await.until(PATIENCE, cluster::logTails, () -> etcdctl.insist("alarm", "list")
                    .out()
                    .contains("NOSPACE"));
            assertThat(etcdctl.insist("put", "/registry/pods/a/b", "2").err()).contains("database space exceeded");
        }
    }

    private static String currentTimelines(String backups) throws Exception {
        return Tool.GARBOARD
                .output("backup", "list", backups)
                .lines()
                .filter(line -> !line.endsWith("(replaced)"))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .distinct()
                .collect(Collectors.joining(" "));
    }

    static Stream<Release> olderWithTimelines() {
        return Stream.of(Release.values())
                .filter(release -> release.compareTo(Release.THIRD) >= 0 && release != Release.latest());
    }

    static Stream<Release> latest() {
        return Stream.of(Release.latest());
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("olderWithTimelines")
    void aRollingUpgradeFromAnOlderRelease(Release release) throws Exception {
        rollingUpgradeLosesNoWriteAndLeavesOneBackupLineage(release);
    }

    @ParameterizedTest
    @MethodSource("latest")
    void rollingUpgradeLosesNoWriteAndLeavesOneBackupLineage(Release release) throws Exception {
        Path jar = release.serverJar();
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
