package io.garboard.conformance.kubernetes;

import static io.garboard.conformance.harness.ServerKind.ETCD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.migration.Copies;
import io.garboard.conformance.migration.MigrateProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real control plane goes from an etcd to Garboard and into another etcd while deployments are rolled out, with proxies that
 * encrypt its Secrets: none of its processes is restarted, and the API server lists nothing anew.
 */
@Tag("conformance")
class ControlPlaneMoveTest {

    private static final int NODES = 3;
    private static final int PODS = 40;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @SuppressWarnings("NullAway.Init")
    private Certificates certificates;

    @SuppressWarnings("NullAway.Init")
    private EncryptionFiles files;

    @Test
    @Tag("slow")
    void migrationThereAndBackCausesNoRelist() throws Exception {
        assumeThat(ControlPlane.isInstalled()).as("a control plane on the PATH").isTrue();
        certificates = new Certificates(directory);
        certificates.sign("server");
        files = new EncryptionFiles(directory);
        files.configure(List.of("/registry/secrets/"));
        List<String> urls = List.of(
                "https://127.0.0.1:" + ServerProcess.somePort(), "https://127.0.0.1:" + ServerProcess.somePort());
        try (ServerProcess etcd = ServerProcess.launch(ETCD);
                ServerProcess here = Copies.prepare(ServerKind.firstUnderTest());
                ServerProcess last = Copies.prepare(ETCD);
                ServerProcess proxy = proxy(etcd, here, "a", urls.get(0));
                ControlPlane plane = ControlPlane.start(directory, certificates, urls)) {
            for (int i = 0; i < NODES; i++) {
                plane.addNode("node-" + i);
            }
            // It looks for other proxies first.
            Await.until(Duration.ofMinutes(3), proxy::logTail, () -> proxy.log().contains("secret prefixes are now"));
            plane.create(
                    "/api/v1/namespaces/default/secrets",
                    "{\"metadata\":{\"name\":\"s\"},\"stringData\":{\"password\":\"" + Secrets.NEEDLE + "\"}}");
            plane.deploy("before", PODS);
            long lists = plane.lists();
            move(etcd, here, plane, "there");
            etcd.stop();
            try (ServerProcess next = proxy(here, last, "b", urls.get(1))) {
                proxy.stop();
                move(here, last, plane, "back");
                here.stop();
                plane.deploy("after", PODS);
                assertThat(plane.lists()).isEqualTo(lists);
                assertThat(next.isRunning()).isTrue();
            }
            for (ServerProcess store : List.of(etcd, here, last)) {
                assertThat(Secrets.filesWithNeedle(store.dataDirectory())).isEmpty();
            }
        }
    }

    private ServerProcess proxy(ServerProcess upstream, ServerProcess successor, String name, String url)
            throws Exception {
        return ServerProcess.launchInFrontOf(
                upstream,
                name,
                List.of(url),
                "--successor=" + successor.endpoint(),
                files.flag(),
                "--client-cert-auth",
                "--cert-file=" + certificates.path("server.crt"),
                "--key-file=" + certificates.path("server.key"),
                "--trusted-ca-file=" + certificates.path("ca.crt"));
    }

    private void move(ServerProcess from, ServerProcess to, ControlPlane plane, String name) throws Exception {
        Copies.restore(from, to, directory);
        try (MigrateProcess migrate = new MigrateProcess(directory, from, to, "--switch", "--wait")) {
            Await.until(
                    Duration.ofMinutes(2), migrate::told, () -> migrate.told().contains("waiting for"));
            to.start();
            for (int i = 0; migrate.isAlive(); i++) {
                plane.deploy(name + "-" + i, PODS / 4);
            }
            assertThat(migrate.succeeds()).as(migrate::told).isTrue();
            System.out.println(migrate.told());
        }
    }
}
