package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.cluster.Runbook;
import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerMetrics;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.rpc.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The manual's task "Change the key service", under kube-apiserver: from a key file to Vault, and on to a KMS plugin. */
public final class KeyServiceTask {

    private static final Duration PATIENCE = Duration.ofMinutes(4);

    /** A full backup's revision, the Secrets in it, and the only key service that it may need. */
    private record Stage(String service, String revision, List<String> secrets) {}

    private final Path directory;
    private final Certificates tls;
    private final EncryptionFiles keys;
    private final String backups;
    private final List<Stage> stages = new ArrayList<>();

    public KeyServiceTask(Path directory) throws Exception {
        this.directory = directory;
        tls = new Certificates(directory);
        tls.sign("server");
        keys = new EncryptionFiles(directory);
        backups = "--backup-config=" + directory.resolve("backup.yaml");
        Files.createDirectory(directory.resolve("store"));
    }

    public void run() throws Exception {
        String local = "{provider: local, keyFile: " + keys.keyFile() + "}";
        String kms = "{provider: kms-v2, timeout: 30s, endpoint: 'unix://" + directory.resolve("kms") + "'}";
        configure(local);
        KmsPlugin plugin = new KmsPlugin(directory.resolve("kms"));
        try (plugin;
                Vault vault = new Vault(directory.resolve("vault"));
                ClusterProcesses cluster = ClusterProcesses.launchWithHttpsBeside(
                        List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE, ServerKind.GARBOARD_LMDB),
                        keys.flag(),
                        backups,
                        "--cert-file=" + tls.path("server.crt"),
                        "--key-file=" + tls.path("server.key"),
                        "--trusted-ca-file=" + tls.path("ca.crt"),
                        "--client-cert-auth");
                ControlPlane plane = ControlPlane.start(directory, tls, urls(cluster))) {
            String transit = vault.setUp(plane);
            try (SecretWriter secrets = new SecretWriter(plane)) {
                backUp(cluster, local, secrets);
                change(cluster, transit, local);
                // The members have to log in again.
                vault.run("vault lease revoke -sync -prefix auth/kubernetes/login");
                backUp(cluster, transit, secrets);
                change(cluster, kms, transit, local);
                backUp(cluster, kms, secrets);
                System.out.println(
                        secrets.written().size() + " Secrets written; failed requests: " + secrets.failures());
                // Any restart can break the connection under a write, which the API server does not repeat.
                assertThat(secrets.failures())
                        .allMatch(failure -> failure.matches("(?s)POST .*(code = Unavailable|etcdserver: ).*")
                                && !failure.contains("garboard"));
            }
            for (Stage stage : stages) {
                restore(stage);
            }
            cluster.members().forEach(ServerProcess::kill);
            for (ServerProcess member : cluster.members()) {
                assertThat(Secrets.filesWithNeedle(member.dataDirectory())).isEmpty();
            }
        }
    }

    private void configure(String service, String... previous) throws IOException {
        String services = "keyService: " + service + "\npreviousKeyServices: " + List.of(previous) + "\n";
        Files.writeString(directory.resolve("encryption.yaml"), services + "administrators: [server]");
        Files.writeString(
                directory.resolve("backup.yaml"),
                services + "store: {type: directory, path: " + directory.resolve("store") + "}");
    }

    private void change(ClusterProcesses cluster, String service, String... previous) throws Exception {
        configure(service, previous);
        for (ServerProcess member : cluster.members()) {
            if (member.equals(cluster.member(3))) {
                assertThat(task().run(variables(cluster), Map.of())).containsPattern("still needed: .*m3");
                assertThat(Tool.GARBOARD
                                .run(("keyring rotate-kek " + variables(cluster).get("ADMIN")).split(" ", -1))
                                .err())
                        .contains("finish the change of the key service first");
            }
            if (member.equals(cluster.member(2))) {
                member.kill();
            } else {
                member.stop();
            }
            member.start();
            Await.until(
                    PATIENCE,
                    cluster::logTails,
                    () -> new ServerMetrics(member).value("garboard_encryption_open_epochs") > 0);
        }
        String done = "previous key services: no longer needed for the keyring";
        // The printed command starts a JVM, so it is not what polls.
        String[] status = ("keyring status " + variables(cluster).get("ADMIN")).split(" ", -1);
        Await.until(
                PATIENCE,
                cluster::logTails,
                () -> Tool.GARBOARD.run(status).out().contains(done));
        Await.until(
                PATIENCE,
                cluster::logTails,
                () -> task().run(variables(cluster), Map.of()).contains(done));
    }

    private void backUp(ClusterProcesses cluster, String service, SecretWriter secrets) throws Exception {
        int before = secrets.written().size();
        Await.until(
                PATIENCE,
                () -> secrets.failures().toString(),
                () -> secrets.written().size() > before);
        List<String> written = secrets.written();
        Runbook task = task();
        task.skip();
        stages.add(new Stage(
                service, task.run(variables(cluster), Map.of()).replaceAll("(?s).*_r(\\d+)_full_.*", "$1"), written));
        assertThat(task.isDone()).isTrue();
    }

    private void restore(Stage stage) throws Exception {
        configure(stage.service());
        try (ServerProcess restored = ServerProcess.prepare(ServerKind.GARBOARD_LMDB, keys.flag())) {
            Tool.GARBOARD.output(
                    "backup",
                    "restore",
                    backups,
                    "--to-revision=" + stage.revision(),
                    "--data-dir=" + restored.dataDirectory());
            restored.start();
            try (EtcdClient client = restored.connect()) {
                for (String name : stage.secrets()) {
                    RangeRequest get = RangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("/registry/secrets/default/" + name))
                            .build();
                    assertThat(Insist.on(() -> client.kv().range(get))
                                    .getKvs(0)
                                    .getValue()
                                    .toStringUtf8())
                            .contains(Secrets.NEEDLE);
                }
            }
        }
    }

    private static Runbook task() throws IOException {
        return Runbook.section("encryption.md", "Change the key service");
    }

    private static List<String> urls(ClusterProcesses cluster) {
        return cluster.members().stream()
                .map(member -> member.moreClientUrls().get(0))
                .toList();
    }

    private Map<String, String> variables(ClusterProcesses cluster) {
        return Map.of(
                "ALL",
                String.join(",", urls(cluster)),
                "ADMIN",
                "--endpoints " + urls(cluster).get(0) + " --cacert " + tls.path("ca.crt") + " --cert "
                        + tls.path("server.crt") + " --key " + tls.path("server.key"));
    }
}
