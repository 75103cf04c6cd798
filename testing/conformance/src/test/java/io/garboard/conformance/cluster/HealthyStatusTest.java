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
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code garboard status} exits with 0 on clusters that only look as if something were amiss. */
@Tag("conformance")
class HealthyStatusTest {

    @Test
    void aLearnerIsNoProblemAndItsPromotionIsPrinted() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 1)) {
            ServerProcess learner = cluster.newcomer(ServerKind.GARBOARD_LMDB, cluster.running());
            cluster.etcdctl().insist("member", "add", learner.name(), "--learner", "--peer-urls", learner.peerUrl());
            learner.startWithoutWaiting();

            String own = awaitStatus(learner, status -> status.exitCode() == 0);
            String leaders = awaitStatus(cluster.member(1), status -> status.exitCode() == 0);

            String command = "etcdctl member promote " + cluster.hexIdOf(learner);
            assertThat(own).contains(command);
            assertThat(leaders).contains(command);
        }
    }

    @Test
    void aNameAndItsAddressAreTheSamePeerUrl() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 1)) {
            ServerProcess member = cluster.member(1);
            String id = cluster.hexIdOf(member);

            cluster.etcdctl().insist("member", "update", id, "--peer-urls=https://localhost:" + member.peerPort());
            assertThat(awaitStatus(member, status -> status.out().contains("peer_urls_differ")))
                    .contains("etcdctl member update " + id);

            cluster.etcdctl().insist("member", "update", id, "--peer-urls=http://localhost:" + member.peerPort());
            assertThat(awaitStatus(member, status -> status.exitCode() == 0)).contains("No problems.");
        }
    }

    @Test
    void backupsThatHaveEndedAreUrgentUntilTheOperatorConfirmsIt(@TempDir Path directory) throws Exception {
        Path config = Files.writeString(
                directory.resolve("backup.yaml"),
                "store: {type: directory, path: '" + Files.createDirectory(directory.resolve("store")) + "'}");
        try (ServerProcess member = ServerProcess.prepare(ServerKind.GARBOARD_LMDB)) {
            member.startWithoutWaiting("--backup-config=" + config);
            awaitStatus(member, status -> status.out().contains("up to revision"));
            member.stop();

            member.start();
            assertThat(awaitStatus(member, status -> status.out().contains("URGENT backup_late")))
                    .contains("Backups have ended", "--backup-config=none");
            member.stop();

            member.startWithoutWaiting("--backup-config=none");
            assertThat(awaitStatus(member, status -> status.exitCode() == 0)).contains("tolerates no failure");
        }
    }

    private static String awaitStatus(ServerProcess member, Predicate<Etcdctl.Result> wanted) {
        AtomicReference<String> last = new AtomicReference<>("");
        Await.until(Duration.ofMinutes(2), last::get, () -> {
            Etcdctl.Result status = Tool.GARBOARD.run("status", "--endpoints", member.endpoint());
            last.set(status.out() + status.err());
            return wanted.test(status);
        });
        return last.get();
    }
}
