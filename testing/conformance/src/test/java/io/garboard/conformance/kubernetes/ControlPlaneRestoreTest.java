package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.cluster.Runbook;
import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Minio;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A control plane turns encryption on, rotates its keys, loses all disks, and is restored from MinIO by the runbook. */
@Tag("conformance")
class ControlPlaneRestoreTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final int SECRETS_PER_NAMESPACE = 50;

    @TempDir
    private Path directory;

    @Test
    void kubectlReadsAllSecrets() throws Exception {
        assumeThat(ControlPlane.isInstalled() && Binaries.isInstalled("kubectl") && Binaries.isInstalled("minio"))
                .as("a control plane, kubectl and minio on the PATH")
                .isTrue();
        Certificates tls = new Certificates(directory);
        tls.sign("server");
        EncryptionFiles keys = new EncryptionFiles(directory);
        // So slow that the disks are lost during re-encryption, with rows in clear and under both data keys.
        keys.configure(List.of("/registry/secrets/"), "administrators: [server]", "rewriteValuesPerSecond: 10");
        try (Minio minio = new Minio(directory.resolve("minio"));
                ClusterProcesses cluster = ClusterProcesses.launchWithHttpsBeside(
                        List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE, ServerKind.GARBOARD_LMDB),
                        "--backup-config=" + Files.writeString(config(), minio.storeConfig() + "changes: 1s\n"),
                        "--client-cert-auth",
                        "--cert-file=" + tls.path("server.crt"),
                        "--key-file=" + tls.path("server.key"),
                        "--trusted-ca-file=" + tls.path("ca.crt"))) {
            List<String> urls = cluster.members().stream()
                    .map(member -> member.moreClientUrls().get(0))
                    .toList();
            Function<String, String[]> keyring = command -> new String[] {
                command,
                "--endpoints",
                urls.get(0),
                "--cacert",
                tls.path("ca.crt"),
                "--cert",
                tls.path("server.crt"),
                "--key",
                tls.path("server.key")
            };
            String secrets;
            try (ControlPlane plane = ControlPlane.start(directory, tls, urls)) {
                createSecrets(plane, "a", "b", "c");
                cluster.awaitBackup();
                cluster.members().forEach(ServerProcess::stop);
                start(cluster, keys);
                createSecrets(plane, "encrypted");
                keys.keyring("add-local-version", "--file", keys.keyFile().toString());
                keys.keyring(keyring.apply("rotate-kek"));
                keys.keyring(keyring.apply("rotate-dek"));
                Await.until(
                        PATIENCE,
                        cluster::logTails,
                        () -> keys.keyring(keyring.apply("status")).contains("epoch 2: active"));
                createSecrets(plane, "rotated");
                secrets = secrets(plane);
                cluster.awaitBackup();
                cluster.members().forEach(ServerProcess::kill);
            }
            assertThat(secrets.lines()).hasSize(5 * SECRETS_PER_NAMESPACE);

            restore(cluster);
            keys.configure(List.of("/registry/secrets/"), "administrators: [server]");
            start(cluster, keys);
            Await.until(
                    PATIENCE,
                    cluster::logTails,
                    () -> keys.keyring(keyring.apply("status")).contains("all as they should be"));
            try (ControlPlane plane = ControlPlane.start(directory, tls, urls)) {
                assertThat(secrets(plane)).isEqualTo(secrets);
            }
            Path snapshot = directory.resolve("snapshot.db");
            Tool.GARBOARD.output(
                    "snapshot",
                    "save",
                    snapshot.toString(),
                    "--endpoints",
                    cluster.member(1).endpoint());
            assertThat(Secrets.filesWithNeedle(snapshot)).isEmpty();
        }
    }

    private Path config() {
        return directory.resolve("backup.yaml");
    }

    private static void createSecrets(ControlPlane plane, String... namespaces) {
        for (String namespace : namespaces) {
            plane.create("/api/v1/namespaces", "{\"metadata\":{\"name\":\"" + namespace + "\"}}");
            for (int i = 0; i < SECRETS_PER_NAMESPACE; i++) {
                plane.create(
                        "/api/v1/namespaces/" + namespace + "/secrets",
                        "{\"metadata\":{\"name\":\"s" + i + "\"},\"stringData\":{\"password\":\"" + Secrets.NEEDLE + i
                                + "\"}}");
            }
        }
    }

    private static String secrets(ControlPlane plane) throws Exception {
        return plane.kubectl(
                "get",
                "secrets",
                "-A",
                "--no-headers",
                "-o",
                "custom-columns=A:.metadata.namespace,B:.metadata.name,C:.metadata.uid,D:.data.password");
    }

    private static void start(ClusterProcesses cluster, EncryptionFiles keys) throws IOException {
        for (ServerProcess member : cluster.members()) {
            member.startWithoutWaiting(keys.flag());
        }
        cluster.members().forEach(ServerProcess::awaitReady);
    }

    private void restore(ClusterProcesses cluster) throws Exception {
        String everyone = cluster.members().stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        for (ServerProcess member : cluster.members()) {
            member.deleteData();
            String backend = member.kind() == ServerKind.GARBOARD_SQLITE ? " --backend sqlite" : "";
            Runbook.recovery("Restore from automatic backups")
                    .run(
                            Map.of("DATA", member.dataDirectory().toString(), "CLUSTER", everyone),
                            Map.of(
                                    "backup.yaml",
                                    config().toString(),
                                    "--name m1",
                                    "--name " + member.name() + backend,
                                    "https://10.0.0.1:2380",
                                    member.peerUrl()));
        }
    }
}
