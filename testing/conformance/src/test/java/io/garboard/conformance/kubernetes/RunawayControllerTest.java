package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.rpc.StatusRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client fills a small quota under a real control plane, over TLS and with Secrets encrypted. Nobody touches the store. */
@Tag("conformance")
class RunawayControllerTest {

    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String JSON = "application/json";
    private static final String MERGE = "application/merge-patch+json";
    private static final String REPORTS = "/apis/example.com/v1/namespaces/default/reports";
    private static final String LEASES = "/apis/coordination.k8s.io/v1/namespaces/";
    private static final String NO_SPACE = "database space exceeded";
    private static final String DEFINITION = """
            {"metadata":{"name":"reports.example.com"},"spec":{"group":"example.com","scope":"Namespaced",
            "names":{"plural":"reports","kind":"Report"},"versions":[{"name":"v1","served":true,"storage":true,
            "schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}""";

    @TempDir
    private Path directory;

    private ServerProcess store;
    private ControlPlane plane;
    private int writes;

    @Test
    void theClusterWorksOnAndRecoversByItself() throws Exception {
        assumeThat(ControlPlane.isInstalled()).as("a control plane on the PATH").isTrue();
        Certificates certificates = new Certificates(directory);
        certificates.sign("server");
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of("/registry/secrets/"));
        try (ClusterProcesses cluster = ClusterProcesses.launchWithHttpsBeside(
                        List.of(ServerKind.firstUnderTest()),
                        encryption.flag(),
                        "--quota-backend-bytes=" + (8 << 20),
                        "--client-cert-auth",
                        "--cert-file=" + certificates.path("server.crt"),
                        "--key-file=" + certificates.path("server.key"),
                        "--trusted-ca-file=" + certificates.path("ca.crt"));
                ControlPlane started = ControlPlane.startWithElections(
                        directory, certificates, cluster.members().get(0).moreClientUrls())) {
            store = cluster.members().get(0);
            plane = started;
            plane.addNode("node");
            plane.create(LEASES + "kube-node-lease/leases", "{\"metadata\":{\"name\":\"node\"}}");
            plane.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", DEFINITION);
            plane.create(REPORTS, report());
            plane.deploy("before", 1);

            untilRefused(() -> plane.send("POST", REPORTS, JSON, report()));
            assertThat(Tool.GARBOARD.output("space", "--endpoints", store.endpoint()))
                    .contains("new keys of reports.example.com in namespace default");
            assertClusterWorks("piled-up");
            assertThat(plane.send("POST", REPORTS, JSON, report()).body()).contains(NO_SPACE);
            plane.kubectl("delete", "reports", "--all", "--wait=false");
            awaitRecovery();

            plane.create(
                    REPORTS, "{\"apiVersion\":\"example.com/v1\",\"kind\":\"Report\",\"metadata\":{\"name\":\"hot\"}}");
            untilRefused(() -> plane.send(
                    "PATCH", REPORTS + "/hot", MERGE, "{\"text\":\"" + ++writes + "x".repeat(1_000_000) + "\"}"));
            assertClusterWorks("rewritten");
            awaitRecovery();
            assertThat(store.log()).contains("all writes of reports.example.com in namespace default");
        }
    }

    private String report() {
        return "{\"apiVersion\":\"example.com/v1\",\"kind\":\"Report\",\"metadata\":{\"name\":\"r" + ++writes
                + "\"},\"text\":\"" + "x".repeat(100_000) + "\"}";
    }

    private void untilRefused(Callable<HttpResponse<String>> write) {
        Await.eagerly(PATIENCE, store::logTail, () -> write.call().body().contains(NO_SPACE));
    }

    private void assertClusterWorks(String name) throws Exception {
        HttpResponse<String> heartbeat = plane.send(
                "PATCH",
                LEASES + "kube-node-lease/leases/node",
                MERGE,
                "{\"spec\":{\"holderIdentity\":\"" + name + "\"}}");
        assertThat(heartbeat.statusCode()).as(heartbeat.body()).isEqualTo(200);
        plane.deploy(name, 3);
        for (String leader : List.of("kube-controller-manager", "kube-scheduler")) {
            String lease = LEASES + "kube-system/leases/" + leader;
            String before = plane.send("GET", lease, "", "").body();
            Await.until(
                    PATIENCE,
                    plane::logs,
                    () -> !plane.send("GET", lease, "", "").body().equals(before));
            assertThat(Files.readString(directory.resolve(leader + ".log"))).doesNotContain(NO_SPACE);
        }
    }

    private void awaitRecovery() {
        try (EtcdClient client = store.connect()) {
            Await.until(
                    PATIENCE,
                    store::logTail,
                    () -> Insist.on(() -> client.maintenance().status(StatusRequest.getDefaultInstance()))
                            .getErrorsList()
                            .isEmpty());
        }
        plane.create(REPORTS, report());
    }
}
