package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The restore that most guides teach, under a running kube-apiserver and without backups. */
@Tag("conformance")
class RestoreWithoutBumpTest {

    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @Test
    void statusNamesTheApiServerUntilItIsRestarted(@TempDir Path directory) throws Exception {
        assumeThat(ControlPlane.isInstalled() && Binaries.isInstalled("kubectl"))
                .as("a control plane and kubectl on the PATH")
                .isTrue();
        Certificates tls = new Certificates(directory);
        tls.sign("server");
        String snapshot = directory.resolve("saved.db").toString();
        try (ClusterProcesses cluster = ClusterProcesses.launchWithHttpsBeside(
                        List.of(ServerKind.GARBOARD_LMDB),
                        "--cert-file=" + tls.path("server.crt"),
                        "--key-file=" + tls.path("server.key"));
                ControlPlane plane = ControlPlane.startApiServer(
                        directory, tls, cluster.member(1).moreClientUrls())) {
            ServerProcess member = cluster.member(1);
            Tool.GARBOARD.output("snapshot", "save", snapshot, "--endpoints", member.endpoint());
            for (int i = 0; i < 200; i++) {
                plane.create("/api/v1/namespaces/default/configmaps", "{\"metadata\":{\"name\":\"later-" + i + "\"}}");
            }
            assertThat(status(member)).doesNotContain("client_ahead");

            member.kill();
            member.deleteData();
            var restored = Tool.GARBOARD.run(
                    "snapshot",
                    "restore",
                    snapshot,
                    "--data-dir",
                    member.dataDirectory().toString());
            assertThat(restored.err()).contains("the revision is not bumped");
            member.start();

            Await.until(PATIENCE, member::logTail, () -> status(member).contains("client_ahead"));
            assertThat(status(member)).contains("The client at 127.0.0.1 watches", "restart the API servers");

            plane.restartApiServer();
            Await.until(PATIENCE, member::logTail, () -> !status(member).contains("client_ahead"));
            assertThat(plane.kubectl("get", "configmaps")).doesNotContain("later-");
        }
    }

    private static String status(ServerProcess member) throws Exception {
        return Tool.GARBOARD.run("status", "--endpoints", member.endpoint()).out();
    }
}
