package io.garboard.conformance.kubernetes;

import static io.garboard.conformance.harness.ServerKind.ETCD;
import static io.garboard.conformance.harness.ServerKind.GARBOARD_LMDB;
import static io.garboard.conformance.harness.ServerKind.GARBOARD_SQLITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real control plane on three members over TLS, with Secrets encrypted, while the leader is killed; and the same on etcd.
 * Skipped unless kube-apiserver, kube-controller-manager and kube-scheduler are on the PATH.
 */
@Tag("conformance")
class ControlPlaneTest {

    private static final int NODES = 3;
    private static final int PODS = 40;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @Test
    void killingTheLeaderCausesNoRelist() throws Exception {
        assumeThat(ControlPlane.isInstalled()).as("a control plane on the PATH").isTrue();
        EncryptionFiles files = new EncryptionFiles(directory);
        files.configure(List.of("/registry/secrets/"));
        run(List.of(GARBOARD_LMDB, GARBOARD_SQLITE, GARBOARD_LMDB), files.flag());
    }

    @Test
    @Tag("slow")
    void killingTheLeaderCausesNoRelistOnEtcd() throws Exception {
        assumeThat(ControlPlane.isInstalled()).as("a control plane on the PATH").isTrue();
        run(List.of(ETCD, ETCD, ETCD));
    }

    private void run(List<ServerKind> kinds, String... moreFlags) throws Exception {
        Certificates certificates = new Certificates(directory);
        certificates.sign("server");
        List<String> flags = new ArrayList<>(List.of(moreFlags));
        flags.addAll(List.of(
                "--client-cert-auth",
                "--cert-file=" + certificates.path("server.crt"),
                "--key-file=" + certificates.path("server.key"),
                "--trusted-ca-file=" + certificates.path("ca.crt")));
        try (ClusterProcesses cluster = ClusterProcesses.launchWithHttpsBeside(kinds, flags.toArray(String[]::new))) {
            List<String> urls = cluster.members().stream()
                    .map(member -> member.moreClientUrls().get(0))
                    .toList();
            try (ControlPlane plane = ControlPlane.start(directory, certificates, urls)) {
                for (int i = 0; i < NODES; i++) {
                    plane.addNode("node-" + i);
                }
                plane.create(
                        "/api/v1/namespaces/default/secrets",
                        "{\"metadata\":{\"name\":\"s\"},\"stringData\":{\"password\":\"" + Secrets.NEEDLE + "\"}}");
                plane.deploy("before", PODS);
                long lists = plane.lists();
                assertThat(lists).isPositive();
                ServerProcess leader = cluster.leader();
                leader.kill();
                plane.deploy("without", PODS);
                leader.start();
                plane.deploy("after", PODS);
                assertThat(plane.lists()).isEqualTo(lists);
            }
            if (moreFlags.length > 0) {
                for (ServerProcess member : cluster.members()) {
                    assertThat(Secrets.filesWithNeedle(member.dataDirectory())).isEmpty();
                }
            }
        }
    }
}
