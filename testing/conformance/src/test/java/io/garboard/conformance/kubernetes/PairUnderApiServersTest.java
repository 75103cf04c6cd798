package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.Minio;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerMetrics;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two machines, each with a kube-apiserver beside its member, and MinIO as the witness. Each is lost in turn. */
@Tag("conformance")
class PairUnderApiServersTest {
    private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";

    @TempDir
    private Path directory;

    @Test
    @SuppressWarnings("try") // the second API server is lost before the end
    void eitherMachineMayBeLost() throws Exception {
        assumeThat(Binaries.isInstalled("kube-apiserver"))
                .as("kube-apiserver on the PATH")
                .isTrue();
        Certificates tls = new Certificates(directory);
        tls.sign("server");
        try (Minio minio = new Minio(directory);
                ClusterProcesses cluster = ClusterProcesses.launchWithHttpsBeside(
                        Collections.nCopies(2, ServerKind.firstUnderTest()),
                        "--witness",
                        "--backup-config=" + Files.writeString(directory.resolve("backup.yaml"), minio.storeConfig()),
                        "--cert-file=" + tls.path("server.crt"),
                        "--key-file=" + tls.path("server.key"));
                ControlPlane second = beside(cluster.member(2), tls)) {
            try (ControlPlane first = beside(cluster.member(1), tls)) {
                create(first, "before");
                awaitRedundancy(cluster);
                cluster.member(1).kill();
            }
            create(second, "without-one");
            cluster.member(1).start();
            try (ControlPlane first = beside(cluster.member(1), tls)) {
                awaitRedundancy(cluster);
                cluster.member(2).kill();
                second.close();
                create(first, "without-two");

                assertThat(first.send("GET", CONFIG_MAPS, "", "").body())
                        .contains("before", "without-one", "without-two");
            }
        }
    }

    private ControlPlane beside(ServerProcess member, Certificates tls) throws Exception {
        return ControlPlane.startApiServer(Files.createTempDirectory(directory, "api"), tls, member.moreClientUrls());
    }

    private static void create(ControlPlane plane, String name) {
        plane.create(CONFIG_MAPS, "{\"metadata\":{\"name\":\"" + name + "\"}}");
    }

    private static void awaitRedundancy(ClusterProcesses cluster) {
        for (ServerProcess member : cluster.members()) {
            Await.until(
                    Duration.ofMinutes(3),
                    cluster::logTails,
                    () -> new ServerMetrics(member).value("garboard_witness_ready") == 1);
        }
    }
}
