package io.garboard.conformance.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerMetrics;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.rpc.PutRequest;
import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What happens to a full store with no command to it. */
@Tag("conformance")
class ReclaimTest {

    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String SECRETS = "/registry/secrets/a/";
    private static final String NO_SPACE = "database space exceeded";

    @TempDir
    private Path directory;

    private static void fill(ServerProcess server) {
        fill(server, SECRETS, 500_000);
    }

    private static void fill(ServerProcess server, String prefix, int valueBytes) {
        try (EtcdClient client = server.connect()) {
            for (int i = 0; i < 200; i++) {
                PutRequest put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(prefix + i))
                        .setValue(ByteString.copyFrom(new byte[valueBytes]))
                        .build();
                Insist.on(() -> client.kv().put(put));
            }
            throw new AssertionError("the quota was never reached");
        } catch (StatusRuntimeException e) {
            assertThat(e).hasMessageContaining(NO_SPACE);
        }
    }

    @Test
    void filesShrinkAndTheAlarmClearsOnBothBackends() throws Exception {
        List<ServerKind> kinds = List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE);
        try (ClusterProcesses cluster = ClusterProcesses.launch(kinds, "--quota-backend-bytes=" + (80 << 20))) {
            Etcdctl etcdctl = cluster.etcdctl();
            // Waits for the command format, without which there is no reserve.
            assertThat(etcdctl.insist("role", "add", "any").err()).doesNotContain("not capable");
            fill(cluster.member(1));
            etcdctl.insist("del", "--prefix", SECRETS);
            try (EtcdClient client = cluster.member(2).connect()) {
                PutRequest claim = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("compact_rev_key"))
                        .build();
                etcdctl.insist(
                        "compact",
                        Long.toString(Insist.on(() -> client.kv().put(claim))
                                .getHeader()
                                .getRevision()));
            }
            for (ServerProcess member : cluster.members()) {
                Await.until(
                        PATIENCE,
                        member::logTail,
                        () -> new ServerMetrics(member).value("etcd_mvcc_db_total_size_in_bytes") < 8 << 20);
            }
            Await.until(
                    PATIENCE,
                    cluster::logTails,
                    () -> etcdctl.insist("put", SECRETS + "new", "v").exitCode() == 0);
        }
    }

    @Test
    void aRestoreOverTheQuotaRefusesOnlyWhatGoesOnGrowing() throws Exception {
        String quota = "--quota-backend-bytes=" + (4 << 20);
        String snapshot = directory.resolve("snapshot").toString();
        try (ServerProcess server = ServerProcess.launch(ServerKind.GARBOARD_SQLITE, quota)) {
            Etcdctl etcdctl = new Etcdctl(server.endpoint());
            etcdctl.insist("role", "add", "any");
            fill(server);
            assertThat(etcdctl.insist("put", "/registry/pods/a/old", "v").err()).isEmpty();
            etcdctl.insist("snapshot", "save", snapshot);
        }
        try (ServerProcess restored = ServerProcess.prepare(ServerKind.GARBOARD_LMDB, quota)) {
            Tool.GARBOARD.output(
                    "snapshot",
                    "restore",
                    snapshot,
                    "--data-dir",
                    restored.dataDirectory().toString());
            restored.start();
            Etcdctl etcdctl = new Etcdctl(restored.endpoint());
            etcdctl.insist("role", "add", "other");
            fill(restored, SECRETS + "more-", 20_000);
            assertThat(etcdctl.insist("put", "/registry/pods/a/new", "v").err()).isEmpty();
            assertThat(etcdctl.insist("put", SECRETS + "new", "v").err()).contains(NO_SPACE);
        }
    }

    @Test
    void withAuthenticationARefusalDoesNotRevealWhichKeysExist() throws Exception {
        try (ServerProcess server =
                ServerProcess.launch(ServerKind.firstUnderTest(), "--quota-backend-bytes=" + (4 << 20))) {
            Etcdctl etcdctl = new Etcdctl(server.endpoint());
            etcdctl.insist("role", "add", "root");
            etcdctl.insist("user", "add", "root:secret");
            etcdctl.insist("user", "add", "guest:secret");
            etcdctl.insist("user", "grant-role", "root", "root");
            fill(server);
            assertThat(etcdctl.insist("auth", "enable").exitCode()).isZero();

            for (String key : List.of(SECRETS + "0", SECRETS + "new")) {
                assertThat(etcdctl.insist("--user=guest:secret", "put", key, "v")
                                .err())
                        .contains(NO_SPACE);
            }
            assertThat(etcdctl.insist("--user=guest:secret", "put", "/registry/pods/a/new", "v")
                            .err())
                    .contains("permission denied");
            assertThat(etcdctl.insist("--user=root:secret", "put", SECRETS + "new", "v")
                            .err())
                    .contains(NO_SPACE);
            // Last, since the smaller value can release the offender.
            assertThat(etcdctl.insist("--user=root:secret", "put", SECRETS + "0", "v")
                            .err())
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource("io.garboard.conformance.harness.ServerKind#onEveryBackend")
    void aPurgeThatIsKilledIsFinished(ServerKind kind) throws Exception {
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of(SECRETS));
        try (ServerProcess server = ServerProcess.launch(kind)) {
            try (EtcdClient client = server.connect()) {
                for (int i = 0; i < 100; i++) {
                    PutRequest put = PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(SECRETS + i))
                            .setValue(ByteString.copyFromUtf8("TOPSECRET".repeat(20_000)))
                            .build();
                    Insist.on(() -> client.kv().put(put));
                }
            }
            for (String step : List.of("re-encryption finished", "purged replaced values")) {
                server.kill();
                server.startWithoutWaiting(encryption.flag());
                Await.eagerly(PATIENCE, server::logTail, () -> server.log().contains(step));
            }
            server.awaitReady();
            assertThat(new Etcdctl(server.endpoint())
                            .insist("get", SECRETS + "99")
                            .out())
                    .contains("TOPSECRET");
            server.kill();
            try (Stream<Path> files = Files.walk(server.dataDirectory())) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    assertThat(Files.readString(file, StandardCharsets.ISO_8859_1)
                                    .contains("TOPSECRET"))
                            .as("plaintext in %s", file)
                            .isFalse();
                }
            }
        }
    }
}
