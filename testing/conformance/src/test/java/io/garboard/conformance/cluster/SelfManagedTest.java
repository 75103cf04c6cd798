package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Directories;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Prometheus;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerMetrics;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real self-managed members, which get the same flags at every start. */
@Tag("conformance")
class SelfManagedTest {

    private static final Duration PATIENCE = Duration.ofMinutes(4);
    private static final String SECRET = "/registry/secrets/a/";

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<ServerProcess> members = new ArrayList<>();
    /** Never started: only their client ports are used, as the members' metrics ports. */
    private final Map<ServerProcess, ServerProcess> metrics = new HashMap<>();

    private final List<String> flags = new ArrayList<>();
    private String scheme = "http";

    @TempDir
    private Path directory;

    @AfterEach
    void stop() {
        members.forEach(ServerProcess::close);
        metrics.values().forEach(ServerProcess::close);
    }

    @Test
    @Tag("slow")
    void aClusterReplacesItsMembersAndRestoresItself() throws Exception {
        usePeerTls();
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of(SECRET));
        flags.add(encryption.flag());
        useBackups();
        prepare(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE, ServerKind.GARBOARD_LMDB);
        ServerProcess first = members.get(0);
        ServerProcess second = members.get(1);
        start(first);
        start(second);
        awaitReadyz(first, "m3 does not answer");
        start(members.get(2));
        awaitVoters(3);
        for (String command :
                List.of("role add root", "user add root:pw", "user grant-role root root", "auth enable")) {
            assertThat(ctl(first, command).exitCode()).as(command).isZero();
        }
        assertThat(ctl(first, "put " + SECRET + "b hunter2").out()).isEqualTo("OK\n");
        assertThat(logs()).doesNotContain("encryption maintenance failed");

        first.kill();
        first.deleteData();
        Directories.delete(wal(first));
        start(first);
        awaitVoters(3);

        second.kill();
        Directories.delete(wal(second));
        start(second);
        Path setAside = second.dataDirectory().resolve("member/set-aside");
        Await.until(
                PATIENCE,
                this::logs,
                () -> Files.exists(setAside) || second.log().split("ready to serve client", -1).length > 2);
        second.kill();
        assertThat(second.log()).contains("setting this member's data aside");
        start(second);
        awaitVoters(3);
        assertThat(setAside).doesNotExist();

        awaitBackup();
        Path key = Files.move(encryption.keyFile(), directory.resolve("lost-kek"));
        encryption.keyring("init-local", "--file", encryption.keyFile().toString());
        for (ServerProcess member : members) {
            member.kill();
        }
        for (ServerProcess member : members) {
            member.deleteData();
            Directories.delete(wal(member));
            start(member);
        }
        awaitReadyz(second, "cannot be unwrapped");
        first.kill();
        Files.delete(encryption.keyFile());
        Files.move(key, encryption.keyFile());
        start(first);
        awaitVoters(3);
        for (ServerProcess member : members) {
            assertThat(ctl(member, "get --print-value-only " + SECRET + "b").out())
                    .isEqualTo("hunter2\n");
        }
        assertThat(new Etcdctl(first.endpoint()).run("get", SECRET + "b").err()).contains("user name is empty");
        assertThat(ctl(first, "get -w fields x").out()).containsPattern("\"Revision\" : 2\\d{9}\n");
        assertThat(ctl(first, "get --rev=2 x").err()).contains("compacted");
    }

    @Test
    void aSingleMemberWaitsForItsStoreAndGoesBackInTimeOnce() throws Exception {
        Path store = useBackups();
        prepare(ServerKind.firstUnderTest());
        ServerProcess member = members.get(0);
        try (Prometheus prometheus = Prometheus.watching(directory, List.of(metrics.get(member)))) {
            start(member);
            member.awaitReady();
            ctl(member, "put k1 v");
            ctl(member, "put k2 v");
            awaitBackup();

            member.kill();
            member.deleteData();
            Directories.delete(wal(member));
            Files.move(store, directory.resolve("unmounted"));
            start(member);
            awaitReadyz(member, "backup store may hold this cluster's data");
            prometheus.awaitAlert("GarboardMemberWaits");
        }
        Files.move(directory.resolve("unmounted"), store);
        member.awaitReady();
        assertThat(keys(member)).containsExactly("k1", "k2");

        member.kill();
        flags.addAll(List.of("--restore-id=tuesday", "--restore-to-revision=2"));
        start(member);
        awaitLog(member, "revision=2 time=");
        member.kill();
        start(member);
        member.awaitReady();
        assertThat(keys(member)).containsExactly("k1");
        ctl(member, "put k3 v");
        awaitBackup();
        for (boolean losesDisk : List.of(false, true)) {
            member.kill();
            if (losesDisk) {
                member.deleteData();
                Directories.delete(wal(member));
            }
            start(member);
            member.awaitReady();
            assertThat(keys(member)).containsExactly("k1", "k3");
        }

        Path config = Files.writeString(
                directory.resolve("garboard.yaml"),
                "name: drill\ndata-dir: " + directory.resolve("drill") + "\nbackup-config: "
                        + directory.resolve("backup.yaml"));
        assertThat(Tool.GARBOARD.output("backup", "restore", "--config-file=" + config))
                .contains("restored into " + directory.resolve("drill"));
    }

    @Test
    void withoutPeerTlsAReplacementWaitsForTheOperator() throws Exception {
        prepare(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_LMDB);
        for (ServerProcess member : members) {
            start(member);
        }
        awaitVoters(3);
        ServerProcess emptied = members.get(2);
        emptied.kill();
        emptied.deleteData();
        Directories.delete(wal(emptied));
        start(emptied);
        String advice = awaitReadyz(emptied, "needs peer TLS");
        String command = advice.substring(advice.indexOf("member remove")).strip();
        Await.until(
                PATIENCE, this::logs, () -> !ctl(members.get(0), command).err().contains("unhealthy cluster"));
        awaitVoters(3);

        ServerProcess removed = members.get(1);
        String id = ctl(removed, "member list")
                .out()
                .lines()
                .filter(line -> line.contains(", m2,"))
                .findFirst()
                .orElseThrow();
        Await.until(PATIENCE, this::logs, () -> !ctl(emptied, "member remove " + id.substring(0, id.indexOf(',')))
                .err()
                .contains("unhealthy cluster"));
        assertThat(removed.awaitEnd()).isEqualTo(75);
        start(removed);
        awaitVoters(3);
    }

    private void usePeerTls() throws Exception {
        Certificates certificates = new Certificates(directory);
        certificates.sign("peer");
        scheme = "https";
        flags.addAll(List.of(
                "--peer-cert-file=" + certificates.path("peer.crt"),
                "--peer-key-file=" + certificates.path("peer.key"),
                "--peer-trusted-ca-file=" + certificates.path("ca.crt"),
                "--peer-client-cert-auth"));
    }

    private Path useBackups() throws IOException {
        Path store = Files.createDirectory(directory.resolve("store"));
        flags.add("--backup-config="
                + Files.writeString(
                        directory.resolve("backup.yaml"),
                        "store: {type: directory, path: " + store + "}\nchanges: 1s\n"));
        return store;
    }

    private void prepare(ServerKind... kinds) throws IOException {
        for (ServerKind kind : kinds) {
            ServerProcess member = ServerProcess.prepare(kind);
            members.add(member);
            metrics.put(member, ServerProcess.prepare(kind));
        }
    }

    private String name(ServerProcess member) {
        return "m" + (members.indexOf(member) + 1);
    }

    private String peerUrl(ServerProcess member) {
        return scheme + "://127.0.0.1:" + member.peerPort();
    }

    private Path wal(ServerProcess member) {
        return directory.resolve("wal-" + name(member));
    }

    private void start(ServerProcess member) throws IOException {
        List<String> all = new ArrayList<>(flags);
        all.addAll(List.of(
                "--self-managed",
                "--name=" + name(member),
                "--wal-dir=" + wal(member),
                "--listen-metrics-urls=" + metrics.get(member).endpoint(),
                "--listen-peer-urls=" + peerUrl(member),
                "--initial-advertise-peer-urls=" + peerUrl(member),
                "--initial-cluster="
                        + members.stream()
                                .map(each -> name(each) + "=" + peerUrl(each))
                                .collect(Collectors.joining(","))));
        member.startWithoutWaiting(all.toArray(String[]::new));
    }

    /** The user is ignored until authentication is on. */
    private static Etcdctl.Result ctl(ServerProcess member, String command) throws Exception {
        return new Etcdctl(member.endpoint()).insist(("--user=root:pw " + command).split(" ", -1));
    }

    private static List<String> keys(ServerProcess member) throws Exception {
        return ctl(member, "get --prefix --keys-only k")
                .out()
                .lines()
                .filter(line -> !line.isEmpty())
                .toList();
    }

    private String awaitReadyz(ServerProcess member, String text) {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(metrics.get(member).endpoint() + "/readyz?verbose"))
                .timeout(PATIENCE)
                .build();
        String[] answer = {""};
        Await.until(PATIENCE, () -> answer[0] + logs(), () -> {
            try {
                answer[0] = http.send(request, BodyHandlers.ofString()).body();
            } catch (IOException e) {
                answer[0] = "";
            }
            Thread.sleep(100);
            return answer[0].contains(text);
        });
        return answer[0];
    }

    private void awaitLog(ServerProcess member, String text) {
        Await.until(PATIENCE, this::logs, () -> member.log().contains(text));
    }

    private void awaitVoters(int count) throws Exception {
        for (ServerProcess member : members) {
            awaitReadyz(member, "[+]self_managed ok");
            member.awaitReady();
        }
        assertThat(ctl(members.get(0), "member list").out().lines())
                .hasSize(count)
                .allMatch(line -> line.contains(", started, ") && line.endsWith(", false"));
    }

    private void awaitBackup() {
        double now = System.currentTimeMillis() / 1e3;
        Await.until(PATIENCE, this::logs, () -> {
            for (ServerProcess member : members) {
                if (new ServerMetrics(member).value("garboard_backup_saved_timestamp_seconds") > now) {
                    return true;
                }
            }
            return false;
        });
    }

    private String logs() {
        return members.stream()
                .map(member -> "\n== " + name(member) + "\n" + member.log())
                .collect(Collectors.joining());
    }
}
