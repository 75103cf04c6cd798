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
import io.garboard.conformance.harness.ShortLivedProcesses;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.HashKVRequest;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseTimeToLiveRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What a released server stored opens whole, and a cluster of the latest release upgrades member by member. */
@Tag("conformance")
@ExtendWith(ShortLivedProcesses.class)
class UpgradeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
    private static final long COMPACTED = 20;
    private static final long LEASE = 7;

    @TempDir
    private Path directory;

    static Stream<Arguments> directories() {
        return Stream.of(Release.values()).flatMap(release -> Stream.of(
                        ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE)
                .flatMap(kind -> Stream.of(Arguments.of(release, kind, false), Arguments.of(release, kind, true))));
    }

    @ParameterizedTest(name = "{0}, {1}, killed: {2}")
    @MethodSource("directories")
    void aDataDirectoryOpensWhole(Release release, ServerKind kind, boolean killed) throws Exception {
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of("secrets/"));
        try (ServerProcess server = ServerProcess.prepare(kind, keys.flag())) {
            server.release(release.serverJar());
            server.start();
            Etcdctl etcdctl = new Etcdctl(server.endpoint());
            etcdctl.insist("put", "secrets/first", Secrets.NEEDLE);
            boolean hasUsers = release != Release.FIRST;
            if (hasUsers) {
                assertThat(etcdctl.insist("user", "add", "root:password").err()).isEmpty();
            }
            List<Object> before;
            try (EtcdClient client = server.connect()) {
                write(client);
                before = everything(client);
            }
            if (killed) {
                server.kill();
            } else {
                server.stop();
            }

            server.release(null);
            server.start();
            assertThat(etcdctl.insist("get", "secrets/first").out()).contains(Secrets.NEEDLE);
            try (EtcdClient client = server.connect()) {
                assertThat(everything(client)).isEqualTo(before);
            }
            assertThat(etcdctl.insist("user", "list").out()).isEqualTo(hasUsers ? "root\n" : "");
            assertThat(etcdctl.insist("put", "secrets/last", Secrets.NEEDLE).exitCode())
                    .isZero();
            server.stop();
            assertThat(Secrets.filesWithNeedle(server.dataDirectory())).isEmpty();
        }
    }

    /** The earlier release changes rows without updating their digests, which must not look like corruption afterwards. */
    @Test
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
            List<Object> before;
            try (EtcdClient client = server.connect()) {
                write(client);
                before = everything(client);
            }
            server.kill();
            server.release(null);
            server.start();
            try (EtcdClient client = server.connect()) {
                assertThat(Insist.on(() -> everything(client))).isEqualTo(before);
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

    private static void write(EtcdClient client) {
        client.lease()
                .leaseGrant(LeaseGrantRequest.newBuilder()
                        .setID(LEASE)
                        .setTTL(100_000)
                        .build());
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 80; i++) {
            ByteString key =
                    ByteString.copyFromUtf8((random.nextBoolean() ? "secrets/" : "plain/") + random.nextInt(10));
            if (i % 5 == 0) {
                client.kv()
                        .deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
            } else {
                client.kv()
                        .put(PutRequest.newBuilder()
                                .setKey(key)
                                .setValue(ByteString.copyFromUtf8("v".repeat(random.nextInt(6000))))
                                .setLease(i % 3 == 0 ? LEASE : 0)
                                .build());
            }
        }
        client.kv()
                .compact(CompactionRequest.newBuilder().setRevision(COMPACTED).build());
    }

    private static List<Object> everything(EtcdClient client) {
        HashKVResponse hash = client.maintenance().hashKV(HashKVRequest.getDefaultInstance());
        var lease = client.lease()
                .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder()
                        .setID(LEASE)
                        .setKeys(true)
                        .build());
        List<Object> all = new ArrayList<>(List.of(
                hash.getHash(),
                hash.getCompactRevision(),
                hash.getHeader().getClusterId(),
                hash.getHeader().getMemberId(),
                lease.getGrantedTTL(),
                lease.getKeysList()));
        for (long revision = COMPACTED; revision <= hash.getHeader().getRevision(); revision++) {
            all.add(client.kv()
                    .range(RangeRequest.newBuilder()
                            .setKey(ALL)
                            .setRangeEnd(ALL)
                            .setRevision(revision)
                            .build())
                    .getKvsList());
        }
        return all;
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

    @ParameterizedTest
    @EnumSource(names = {"THIRD", "FOURTH"})
    void aRollingUpgradeLosesNoWriteAndLeavesOneBackupHistory(Release release) throws Exception {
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
