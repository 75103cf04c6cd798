package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A repeated restore has the same ids and indexes as the first. Files and members of the two must not mix. */
@Tag("conformance")
class MismatchedFilesTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    private Path directory;

    @Test
    void theWalOfAnEarlierRestoreIsNotReplayed() throws Exception {
        String walDir = "--wal-dir=" + directory.resolve("wal");
        try (ServerProcess server = ServerProcess.launch(ServerKind.GARBOARD_LMDB)) {
            Path snapshot = putAndSave(server, "kept");
            server.kill();
            restore(snapshot, server, List.of(server), walDir);
            server.startWithoutWaiting(walDir);
            server.awaitReady();
            assertThat(etcdctl(server, "del", "kept")).isEqualTo("1\n");
            server.kill();

            restore(snapshot, server, List.of(server));
            // Nor is the backend converted beside it.
            for (ServerKind kind : List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE)) {
                server.become(kind);
                server.startWithoutWaiting(walDir);
                assertThat(server.awaitEnd()).as(server.logTail()).isEqualTo(1);
                assertThat(server.log().lines().toList()).last().asString().contains("restore again with --wal-dir");
            }

            server.start();
            assertThat(etcdctl(server, "get", "kept", "--print-value-only")).isEqualTo("1\n");

            // The converted backend is still bound to its own WAL.
            server.stop();
            server.startWithoutWaiting(walDir);
            assertThat(server.awaitEnd()).as(server.logTail()).isEqualTo(1);
            assertThat(server.log().lines().toList())
                    .last()
                    .asString()
                    .contains("does not belong to this data directory");
        }
    }

    @Test
    void aMemberThatMissedARestoreIsTurnedAway() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(Clusters.mixed(3))) {
            Path early = putAndSave(cluster.member(1), "early");
            Path late = putAndSave(cluster.member(1), "late");
            List<ServerProcess> all = cluster.members();
            List<ServerProcess> majority = all.subList(0, 2);
            ServerProcess stale = cluster.member(3);
            restoreAndStart(late, all, all);
            etcdctl(stale, "put", "stale", "1");
            stale.kill();

            // Another snapshot differs in its rows. The same one differs only in what followed it.
            for (Path snapshot : List.of(early, late)) {
                restoreAndStart(snapshot, majority, all);
                etcdctl(cluster.member(1), "put", "new", "1");
                int logLength = stale.log().length();
                stale.startWithoutWaiting();
                Await.until(TIMEOUT, cluster::logTails, () -> stale.log().indexOf("origin mismatch", logLength) > 0);

                assertThat(etcdctl(cluster.member(2), "get", "stale")).isEmpty();
                stale.kill();
                assertThat(stale.log().substring(logLength)).doesNotContain("ready to serve", "is reachable at");
            }

            restoreAndStart(late, List.of(stale), all);
            assertThat(etcdctl(stale, "get", "new", "--print-value-only")).isEqualTo("1\n");
        }
    }

    private Path putAndSave(ServerProcess server, String key) throws Exception {
        Path snapshot = directory.resolve(key + ".db");
        etcdctl(server, "put", key, "1");
        etcdctl(server, "snapshot", "save", snapshot.toString());
        return snapshot;
    }

    private static String etcdctl(ServerProcess server, String... arguments) throws Exception {
        Etcdctl.Result result = new Etcdctl(server.endpoint()).insist(arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private static void restoreAndStart(Path snapshot, List<ServerProcess> members, List<ServerProcess> all)
            throws Exception {
        members.stream().filter(ServerProcess::isRunning).forEach(ServerProcess::kill);
        for (ServerProcess member : members) {
            restore(snapshot, member, all);
            member.startWithoutWaiting();
        }
        members.forEach(ServerProcess::awaitReady);
    }

    private static void restore(Path snapshot, ServerProcess member, List<ServerProcess> all, String... flags)
            throws Exception {
        member.deleteData();
        List<String> command = new ArrayList<>(List.of(
                "snapshot",
                "restore",
                snapshot.toString(),
                "--data-dir=" + member.dataDirectory(),
                "--name=" + member.name(),
                "--initial-advertise-peer-urls=" + member.peerUrl(),
                "--initial-cluster="
                        + all.stream()
                                .map(each -> each.name() + "=" + each.peerUrl())
                                .collect(Collectors.joining(","))));
        command.addAll(List.of(flags));
        Tool.GARBOARD.output(command.toArray(String[]::new));
    }
}
