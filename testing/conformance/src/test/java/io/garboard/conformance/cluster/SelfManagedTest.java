package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Directories;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Prometheus;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Self-managed members form, replace and restore their cluster. */
@Tag("conformance")
class SelfManagedTest extends SelfManagedMembers {

    private static final String SECRET = "/registry/secrets/a/";

    @Test
    void aClusterReplacesItsMembersAndRestoresItself() throws Exception {
        flags.add("--bcrypt-cost=4");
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
        awaitReadyz(first, "m3 does not respond");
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
        Await.eagerly(
                PATIENCE,
                this::logs,
                // The log is written asynchronously, and a kill loses its last lines.
                () -> (Files.exists(setAside) && second.log().contains("setting this member's data aside"))
                        || second.log().split("ready to serve client", -1).length > 2);
        second.kill();
        assertThat(second.log()).contains("setting this member's data aside");
        start(second);
        awaitVoters(3);
        assertThat(setAside.resolve("member/storage")).isNotEmptyDirectory();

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
        assertThat(ctl(first, "get -w fields x").out()).containsPattern("\"Revision\" : \\d{13,}\n");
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
            // No revision before the first full backup can be restored.
            awaitBackup();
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
        Await.until(
                PATIENCE,
                this::logs,
                () -> !ctl(emptied, "member remove " + id.substring(0, id.indexOf(',')))
                        .err()
                        .contains("unhealthy cluster"));
        assertThat(removed.awaitEnd()).isEqualTo(75);
        start(removed);
        awaitVoters(3);
    }
}
