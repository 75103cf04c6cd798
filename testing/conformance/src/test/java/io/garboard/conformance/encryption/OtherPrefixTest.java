package io.garboard.conformance.encryption;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.Prometheus;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerMetrics;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Secrets of a control plane whose {@code --etcd-prefix} the store was not told of. */
@Tag("conformance")
class OtherPrefixTest {

    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String FIX =
            "Secrets under /team_a/secrets/ are not encrypted: set --kubernetes-prefix=/team_a";
    private static final String METRIC = "garboard_encryption_secrets_in_clear{prefix=\"/team_a/secrets/\"} 1";
    private static final ByteString SECRET = ByteString.copyFromUtf8("k8s\0\n\f\n\2v1\22\6Secret" + Secrets.NEEDLE);
    private static final List<String> KEYS = List.of("/team_a/secrets/default/db", "/team_b/secrets/default/db");

    @TempDir
    private Path directory;

    private EncryptionFiles files;
    private Certificates certificates;
    private final String secure = "https://127.0.0.1:" + ServerProcess.somePort();

    private String[] flags() throws Exception {
        files = new EncryptionFiles(directory);
        files.configure(List.of(), "administrators: [admin]");
        certificates = new Certificates(directory);
        certificates.sign("admin");
        return new String[] {
            files.flag(),
            "--cert-file=" + certificates.path("admin.crt"),
            "--key-file=" + certificates.path("admin.key"),
            "--trusted-ca-file=" + certificates.path("ca.crt")
        };
    }

    @Test
    void memberReportsPlaintextSecretsAndEncryptsThemOnceConfigured() throws Exception {
        try (ServerProcess server = ServerProcess.launch(ServerKind.firstUnderTest(), List.of(secure), flags());
                Prometheus prometheus = Prometheus.watching(directory, List.of(server))) {
            assertReported(server);
            prometheus.awaitAlert("GarboardSecretsInClear");

            assertEncryptedWithWildcard(server);
            Await.until(
                    PATIENCE, server::logTail, () -> status().contains("erased from every member's WAL and backend"));
            server.stop();
            assertThat(Secrets.filesWithNeedle(server.dataDirectory())).isEmpty();
        }
    }

    @Test
    void proxyReportsPlaintextSecretsAndEncryptsThemOnceConfigured() throws Exception {
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
                ServerProcess proxy = ServerProcess.launchInFrontOf(etcd, "proxy", List.of(secure), flags());
                EtcdClient direct = etcd.connect()) {
            assertReported(proxy);

            assertEncryptedWithWildcard(proxy);
            for (String key : List.of(KEYS.get(0), KEYS.get(1), "/team_c/secrets/default/db")) {
                assertThat(get(direct, key).toStringUtf8()).as(key).doesNotContain(Secrets.NEEDLE);
            }
            assertThat(get(direct, "/team_a/pods/default/7").toStringUtf8()).isEqualTo("pod");
        }
    }

    private void assertReported(ServerProcess server) throws Exception {
        try (EtcdClient client = server.connect()) {
            // More than a page of rows before and after the Secrets, and a directory that only has their name.
            for (int i = 0; i < 60; i++) {
                put(client, "/team_a/pods/default/" + i, ByteString.copyFromUtf8("pod"));
                put(client, "/team_a/services/specs/default/" + i, ByteString.copyFromUtf8("service"));
            }
            // More such directories than a search holds at a time.
            for (int i = 0; i < 300; i++) {
                put(client, "/app/" + i + "/secrets/a/b", ByteString.copyFromUtf8("no object"));
            }
            put(client, "/vault/secrets/a/b", ByteString.copyFromUtf8("no object"));
            KEYS.forEach(key -> put(client, key, SECRET));
        }
        Await.until(PATIENCE, server::logTail, () -> new ServerMetrics(server)
                .text()
                .contains(METRIC));
        assertThat(server.log()).contains(FIX);
        assertThat(status()).contains(FIX, "/team_b/secrets/").doesNotContain("/vault");

        server.stop();
        server.start();
        Await.until(PATIENCE, server::logTail, () -> new ServerMetrics(server)
                .text()
                .contains(METRIC));
    }

    private void assertEncryptedWithWildcard(ServerProcess server) throws Exception {
        server.stop();
        server.startWithoutWaiting("--kubernetes-prefix=/*");
        server.awaitReady();
        Await.until(PATIENCE, server::logTail, () -> {
            String status = status();
            return status.contains("encrypted: /*/secrets/") && status.contains("all as they should be");
        });
        assertThat(status()).doesNotContain("WARNING");
        assertThat(new ServerMetrics(server).text()).doesNotContain(METRIC);
        try (EtcdClient client = server.connect()) {
            put(client, "/team_c/secrets/default/db", SECRET);
            assertThat(get(client, KEYS.get(0))).isEqualTo(SECRET);
            assertThat(get(client, "/team_c/secrets/default/db")).isEqualTo(SECRET);
        }
    }

    private String status() throws Exception {
        return files.keyring(
                "status",
                "--endpoints=" + secure,
                "--cacert=" + certificates.path("ca.crt"),
                "--cert=" + certificates.path("admin.crt"),
                "--key=" + certificates.path("admin.key"));
    }

    private static void put(EtcdClient client, String key, ByteString value) {
        Insist.on(() -> client.kv()
                .put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(value)
                        .build()));
    }

    private static ByteString get(EtcdClient client, String key) {
        return Insist.on(() -> client.kv()
                        .range(RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .build()))
                .getKvs(0)
                .getValue();
    }
}
