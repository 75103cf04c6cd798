package io.garboard.conformance.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.Prometheus;
import io.garboard.conformance.harness.ServerKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Skipped where Prometheus is not on the PATH. */
@Tag("conformance")
class MonitoringTest {

    private static final Path FILES = Binaries.repositoryRoot().resolve("deploy/monitoring");

    /** What etcd's own dashboard and rules look at, with the labels that they select or sum by. */
    private static final List<String> USED_BY_ETCD = List.of(
            "etcd_disk_backend_commit_duration_seconds_bucket",
            "etcd_disk_wal_fsync_duration_seconds_bucket",
            "etcd_mvcc_db_total_size_in_bytes",
            "etcd_mvcc_db_total_size_in_use_in_bytes",
            "etcd_network_client_grpc_received_bytes_total",
            "etcd_network_client_grpc_sent_bytes_total",
            "etcd_network_peer_received_bytes_total",
            "etcd_network_peer_round_trip_time_seconds_bucket",
            "etcd_network_peer_sent_bytes_total",
            "etcd_server_has_leader",
            "etcd_server_leader_changes_seen_total",
            "etcd_server_proposals_applied_total",
            "etcd_server_proposals_committed_total",
            "etcd_server_proposals_failed_total",
            "etcd_server_proposals_pending",
            "etcd_server_quota_backend_bytes",
            "grpc_server_handled_total{grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\",grpc_code=\"OK\"}",
            "grpc_server_handling_seconds_bucket{grpc_method=\"Put\",grpc_type=\"unary\"}",
            "grpc_server_started_total{grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}",
            "process_resident_memory_bytes",
            "up");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @BeforeEach
    void isThere() {
        assumeThat(Binaries.isInstalled("prometheus") && Binaries.isInstalled("promtool"))
                .as("prometheus and promtool are on the PATH")
                .isTrue();
    }

    @Test
    void etcdsDashboardAndRulesFindWhatTheyLookFor() throws Exception {
        String[] flag = {"--metrics=extensive"};
        try (ClusterProcesses etcd = ClusterProcesses.launch(ServerKind.ETCD, 2, flag);
                ClusterProcesses garboard = ClusterProcesses.launch(ServerKind.firstUnderTest(), 2, flag)) {
            for (ClusterProcesses cluster : List.of(etcd, garboard)) {
                assertThat(cluster.etcdctl().insist("put", "a", "b").out()).isEqualTo("OK\n");
            }
            try (Prometheus prometheus =
                    new Prometheus(directory, Map.of("etcd", etcd.members(), "garboard", garboard.members()))) {
                for (String metric : USED_BY_ETCD) {
                    String query = metric.contains("{") ? metric.replace("}", ",job=\"%s\"}") : metric + "{job=\"%s\"}";
                    assertThat(prometheus.labelsOf(String.format(Locale.ROOT, query, "garboard")))
                            .as("labels of %s", metric)
                            .isEqualTo(prometheus.labelsOf(String.format(Locale.ROOT, query, "etcd")));
                }
            }
        }
    }

    @Test
    void promtoolFindsOurAlertsRight() throws IOException, InterruptedException {
        for (String[] arguments :
                new String[][] {{"check", "rules", "alerts.yaml"}, {"test", "rules", "alerts.test.yaml"}}) {
            Path output = directory.resolve("output");
            Process promtool = new ProcessBuilder("promtool", arguments[0], arguments[1], arguments[2])
                    .directory(FILES.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            // Only a hang counts: the rule tests take up to a CPU minute, on cores that clusters share.
            if (!promtool.waitFor(15, TimeUnit.MINUTES)) {
                promtool.destroyForcibly();
                throw new AssertionError("promtool hangs: " + Files.readString(output));
            }
            assertThat(promtool.exitValue()).as(Files.readString(output)).isZero();
        }
    }
}
