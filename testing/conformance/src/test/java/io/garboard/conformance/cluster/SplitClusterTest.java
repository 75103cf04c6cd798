package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restore that names no members makes a cluster of each, as etcd's does. That is said, and is urgent wherever it can be seen. */
@Tag("conformance")
class SplitClusterTest {

    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final String WARNING = "warning: the saved cluster has 2 voting members";

    @TempDir
    private Path directory;

    @Test
    void aSplitIsReportedByItsPeersItsEndpointsAndItsBackups() throws Exception {
        Path store = Files.createDirectory(directory.resolve("store"));
        String backups = "--backup-config="
                + Files.writeString(
                        directory.resolve("backup.yaml"),
                        "store: {type: directory, path: " + store + "}\nchanges: 1s\n");
        String snapshot = directory.resolve("saved.db").toString();
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 2, backups)) {
            ServerProcess first = cluster.member(1);
            ServerProcess second = cluster.member(2);
            cluster.etcdctl().insist("put", "a", "b");
            cluster.awaitBackup();
            Tool.GARBOARD.output("snapshot", "save", snapshot, "--endpoints=" + first.endpoint());
            assertThat(Tool.GARBOARD
                            .run("backup", "restore", backups, "--data-dir=" + directory.resolve("drill"))
                            .err())
                    .contains(WARNING);

            restoreAlone(first, snapshot);
            first.start();
            awaitSplit(first.endpoint(), "takes this member for its peer");

            restoreAlone(second, snapshot);
            second.startWithoutWaiting();
            assertThat(second.awaitEnd()).as(second.logTail()).isEqualTo(4);
            second.startWithoutWaiting("--force-new-cluster");
            second.awaitReady();
            awaitSplit(cluster.endpoints(), "m1, m2 are not one cluster");

            Await.until(PATIENCE, cluster::logTails, () -> {
                for (ServerProcess member : cluster.members()) {
                    new Etcdctl(member.endpoint()).insist("put", "owner", member.name());
                }
                return isSplit(first.endpoint(), "is writing to the backup store");
            });
        }
    }

    private static void restoreAlone(ServerProcess member, String snapshot) throws Exception {
        member.stop();
        member.deleteData();
        var restore = Tool.GARBOARD.run("snapshot", "restore", snapshot, "--data-dir=" + member.dataDirectory());
        assertThat(restore.exitCode()).as(restore.err()).isZero();
        assertThat(restore.err()).contains(WARNING);
    }

    private static void awaitSplit(String endpoints, String evidence) {
        Await.until(PATIENCE, () -> "status does not say: " + evidence, () -> isSplit(endpoints, evidence));
    }

    private static boolean isSplit(String endpoints, String evidence) throws Exception {
        var status = Tool.GARBOARD.run("status", "--endpoints=" + endpoints);
        return status.exitCode() == 4
                && status.out().contains("URGENT cluster_split")
                && status.out().contains(evidence);
    }
}
