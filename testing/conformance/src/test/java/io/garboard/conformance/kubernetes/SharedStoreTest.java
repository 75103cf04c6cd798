package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerMetrics;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two API servers as Kamaji runs them, on a store with the flags of {@code examples/kubernetes/values/shared-store.yaml}. */
@Tag("conformance")
class SharedStoreTest {

    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final String NAMESPACES = "/api/v1/namespaces";
    private static final String LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";

    @TempDir
    private Path directory;

    private Certificates certificates;
    private ServerProcess store;

    @Test
    void aTenantNeitherStopsNorChangesItsNeighbour() throws Exception {
        assumeThat(ControlPlane.isInstalled()).as("a control plane on the PATH").isTrue();
        certificates = new Certificates(directory);
        certificates.sign("server");
        List<String> flags = new ArrayList<>(
                Files.readAllLines(Binaries.repositoryRoot().resolve("examples/kubernetes/values/shared-store.yaml"))
                        .stream()
                        .filter(line -> line.startsWith("  - --"))
                        .map(line -> line.substring("  - ".length()))
                        .toList());
        flags.addAll(List.of(
                "--quota-backend-bytes=" + (24 << 20),
                "--cert-file=" + certificates.path("server.crt"),
                "--key-file=" + certificates.path("server.key"),
                "--trusted-ca-file=" + certificates.path("ca.crt"),
                "--client-cert-auth"));
        try (ServerProcess server = ServerProcess.launch(
                ServerKind.firstUnderTest(),
                List.of("https://127.0.0.1:" + ServerProcess.somePort()),
                flags.toArray(String[]::new))) {
            store = server;
            addUsers();
            try (ControlPlane a = start("a");
                    ControlPlane b = start("b")) {
                undelete(a, b);
                flood(a, b);
                if (Boolean.getBoolean("defaultCompaction")) {
                    Await.until(
                            PATIENCE.multipliedBy(3),
                            store::logTail,
                            () -> !metrics().contains("garboard_writes_refused{"));
                }
            }
        }
    }

    private void addUsers() throws Exception {
        for (String tenant : List.of("a", "b")) {
            certificates.sign(tenant);
            ctl("user add " + tenant + " --no-password");
            ctl("role add " + tenant);
            ctl("role grant-permission " + tenant + " readwrite /" + tenant + "/ --prefix");
            ctl("user grant-role " + tenant + " " + tenant);
        }
        ctl("user add root:pw");
        ctl("auth enable");
    }

    private String ctl(String command) throws Exception {
        Etcdctl.Result result = new Etcdctl(store.endpoint()).insist(("--user=root:pw " + command).split(" ", -1));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private String metrics() throws Exception {
        return new ServerMetrics(store).text();
    }

    private ControlPlane start(String tenant) throws Exception {
        return ControlPlane.startAs(
                tenant,
                Files.createDirectory(directory.resolve("plane-" + tenant)),
                certificates,
                store.moreClientUrls(),
                "--etcd-prefix=/" + tenant,
                "--etcd-compaction-interval=0");
    }

    /** Both have a namespace of the same name. */
    private void undelete(ControlPlane a, ControlPlane b) throws Exception {
        String settings = NAMESPACES + "/shop/configmaps";
        for (ControlPlane plane : List.of(a, b)) {
            plane.create(NAMESPACES, "{\"metadata\":{\"name\":\"shop\"}}");
            plane.create(settings, "{\"metadata\":{\"name\":\"kept\"}}");
            plane.create(settings, "{\"metadata\":{\"name\":\"dropped\"}}");
            Await.until(PATIENCE, plane::logs, () -> status(plane, "GET", settings + "/kube-root-ca.crt") == 200);
        }
        assertThat(status(b, "DELETE", settings + "/dropped")).isEqualTo(200);
        String neighbour = ctl("get --prefix /b/configmaps/shop/ -w json").replaceAll("\"header\":\\{.*?}", "");
        assertThat(status(a, "DELETE", NAMESPACES + "/shop")).isEqualTo(200);
        Await.until(PATIENCE, a::logs, () -> status(a, "GET", NAMESPACES + "/shop") == 404);

        Tool.GARBOARD.output(
                "undelete",
                "--namespace=shop",
                "--etcd-prefix=/a",
                "--yes",
                "--user=root:pw",
                "--endpoints=" + store.endpoint());

        Await.until(PATIENCE, a::logs, () -> status(a, "GET", settings + "/dropped") == 200);
        assertThat(ctl("get --prefix /b/configmaps/shop/ -w json").replaceAll("\"header\":\\{.*?}", ""))
                .isEqualTo(neighbour);
    }

    private static int status(ControlPlane plane, String method, String path) throws Exception {
        return plane.send(method, path, "", "").statusCode();
    }

    /** With Leases, which are exempt from the ceilings, and too many for one of them to stand out. */
    private void flood(ControlPlane a, ControlPlane b) throws Exception {
        String large = "x".repeat(200_000);
        for (int i = 0; i < 8; i++) {
            a.create(LEASES, "{\"metadata\":{\"name\":\"l" + i + "\",\"annotations\":{\"a\":\"" + large + "\"}}}");
        }
        int refused = 0;
        for (int i = 0; i < 200; i++) {
            HttpResponse<String> answer = a.send(
                    "PATCH",
                    LEASES + "/l" + i % 8,
                    "application/merge-patch+json",
                    "{\"spec\":{\"leaseTransitions\":" + (i + 1) + "}}");
            refused += answer.body().contains("database space exceeded") ? 1 : 0;
            b.create(NAMESPACES + "/shop/configmaps", "{\"metadata\":{\"name\":\"c" + i + "\"}}");
        }
        assertThat(refused).isPositive();
        assertThat(metrics().lines().filter(line -> line.startsWith("garboard_writes_refused{")))
                .isNotEmpty()
                .allMatch(line -> line.contains("control_plane=\"/a\""));
        Await.until(PATIENCE, store::logTail, () -> store.log().contains("history_fills_quota"));
    }
}
