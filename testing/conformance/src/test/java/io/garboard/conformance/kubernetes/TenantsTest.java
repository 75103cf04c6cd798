package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.Prometheus;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerMetrics;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.TxnRequest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two real control planes share a store with the heap of a 256 MiB container, and a namespace runs into each budget in turn. */
@Tag("conformance")
class TenantsTest {

    /** Covers two of kube-apiserver's default compaction intervals. */
    private static final Duration PATIENCE = Duration.ofMinutes(15);

    private static final String JSON = "application/json";
    private static final String NAMESPACES = "/api/v1/namespaces";
    private static final String NO_SPACE = "database space exceeded";

    @TempDir
    private Path directory;

    private ServerProcess store;
    private Prometheus prometheus;
    private ServerMetrics metrics;
    private final AtomicInteger names = new AtomicInteger();

    @Test
    void onlyTheRunawayIsRefusedAndDeletingItsNamespaceIsEnough() throws Exception {
        run(false);
    }

    /** In the gate, {@link RunawayControllerTest} runs into the quota, and {@code MemoryLimitTest} into the memory limit. */
    @Test
    @Tag("slow")
    void onlyTheRunawayIsRefusedAtTheQuotaAndTheMemoryLimit() throws Exception {
        run(true);
    }

    private void run(boolean everyBudget) throws Exception {
        assumeThat(ControlPlane.isInstalled()).as("a control plane on the PATH").isTrue();
        Certificates certificates = new Certificates(directory);
        certificates.sign("server");
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of());
        List<String> urls = List.of("https://127.0.0.1:" + ServerProcess.somePort());
        try (ServerProcess server = ServerProcess.launch(
                        ServerKind.firstUnderTest(),
                        new ProcessLimits(72, 56, 0),
                        urls,
                        encryption.flag(),
                        "--kubernetes-prefix=/tenant-*",
                        "--quota-backend-bytes=" + (24 << 20),
                        "--prefix-quota=/tenant-b/=4MiB",
                        "--cert-file=" + certificates.path("server.crt"),
                        "--key-file=" + certificates.path("server.key"),
                        "--trusted-ca-file=" + certificates.path("ca.crt"));
                Prometheus watching = Prometheus.watching(directory, List.of(server));
                ControlPlane a = start("tenant-a", certificates, urls);
                ControlPlane b = start("tenant-b", certificates, urls)) {
            store = server;
            metrics = new ServerMetrics(server);
            prometheus = watching;

            runAway("prefix quota", "/tenant-b", b, a, "configmaps", this::largeConfigMap);
            if (everyBudget) {
                awaitCompaction();
                runAway("quota", "/tenant-a", a, b, "pods", this::largePod);
                fillMostOfTheHeap();
                runAway("memory limit", "/tenant-a", a, b, "configmaps", this::smallConfigMap);
            }

            server.stop();
            assertThat(Secrets.filesWithNeedle(server.dataDirectory())).isEmpty();
        }
    }

    private ControlPlane start(String tenant, Certificates certificates, List<String> urls) throws Exception {
        return ControlPlane.startWithElections(
                Files.createDirectory(directory.resolve(tenant)), certificates, urls, "--etcd-prefix=/" + tenant);
    }

    private void runAway(
            String cause, String prefix, ControlPlane own, ControlPlane other, String resource, Supplier<String> object)
            throws Exception {
        String namespace = "runaway-" + names.incrementAndGet();
        String objects = NAMESPACES + "/" + namespace + "/" + resource;
        own.create(NAMESPACES, "{\"metadata\":{\"name\":\"" + namespace + "\"}}");
        own.create(objects, object.get());
        Await.eagerly(
                PATIENCE,
                store::logTail,
                () -> IntStream.range(0, 100).parallel().anyMatch(_ -> isRefused(own, objects, object.get())));

        prometheus.awaitAlert("GarboardWritesRefused");
        // The metric follows the usage, which hovers at the limit, so a second read could find no refusal.
        List<String> refusals = new ArrayList<>();
        Await.until(PATIENCE, store::logTail, () -> refusals.addAll(refusals()));
        assertThat(refusals)
                .singleElement()
                .asString()
                .contains(
                        "cause=\"" + cause + "\"",
                        "control_plane=\"" + prefix + "\"",
                        "resource=\"" + resource + "\"",
                        "resource_namespace=\"" + namespace + "\"");

        own.restartApiServer();
        Await.until(
                PATIENCE,
                own::logs,
                () -> own.send("GET", NAMESPACES + "/default/endpoints/kubernetes", "", "")
                        .body()
                        .contains(ControlPlane.ADVERTISED));
        assertWorks(own);
        assertWorks(other);
        assertThat(isRefused(own, objects, object.get())).isTrue();

        assertThat(own.send("DELETE", NAMESPACES + "/" + namespace, "", "").statusCode())
                .isEqualTo(200);
        Await.until(
                PATIENCE,
                own::logs,
                () -> own.send("GET", NAMESPACES + "/" + namespace, "", "").statusCode() == 404);
        assertWorks(own);
        assertWorks(other);
        Await.until(
                PATIENCE,
                store::logTail,
                () -> refusals().isEmpty() && !metrics.text().contains("alarm_type=\"NOSPACE\""));
    }

    /** Otherwise the last runaway's history is freed under the next one, which then has room again. */
    private void awaitCompaction() throws Exception {
        double revision = metrics.value("etcd_debugging_mvcc_current_revision");
        Await.until(PATIENCE, store::logTail, () -> metrics.value("etcd_debugging_mvcc_compact_revision") >= revision);
    }

    private static boolean isRefused(ControlPlane plane, String path, String object) {
        try {
            return plane.send("POST", path, JSON, object).body().contains(NO_SPACE);
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Every request must succeed at the first attempt. */
    private void assertWorks(ControlPlane plane) throws Exception {
        String secret = "{\"metadata\":{\"name\":\"s" + names.incrementAndGet() + "\"},\"stringData\":{\"a\":\""
                + Secrets.NEEDLE + "\"}}";
        for (Map.Entry<String, String> object : Map.of(
                        "secrets", secret, "configmaps", smallConfigMap(), "pods", largePod())
                .entrySet()) {
            HttpResponse<String> created =
                    plane.send("POST", NAMESPACES + "/default/" + object.getKey(), JSON, object.getValue());
            assertThat(created.statusCode()).as(created.body()).isEqualTo(201);
        }
    }

    private String largePod() {
        return "{\"metadata\":{\"name\":\"p" + names.incrementAndGet() + "\",\"annotations\":{\"a\":\""
                + "x".repeat(100_000)
                + "\"}},\"spec\":{\"schedulerName\":\"none\",\"containers\":[{\"name\":\"c\",\"image\":\"example/app:1\"}]}}";
    }

    private String largeConfigMap() {
        return "{\"metadata\":{\"name\":\"c" + names.incrementAndGet() + "\"},\"data\":{\"a\":\"" + "x".repeat(50_000)
                + "\"}}";
    }

    private String smallConfigMap() {
        return "{\"metadata\":{\"name\":\"" + "c".repeat(240) + names.incrementAndGet() + "\"}}";
    }

    /** Another client's keys, which take less time to create than objects. */
    private void fillMostOfTheHeap() throws Exception {
        try (EtcdClient client = store.connect()) {
            while (metrics.value("garboard_index_heap_bytes")
                    < 0.85 * metrics.value("garboard_index_heap_limit_bytes")) {
                for (int batch = 0; batch < 10; batch++) {
                    TxnRequest.Builder txn = TxnRequest.newBuilder();
                    for (int i = 0; i < 100; i++) {
                        txn.addSuccessBuilder()
                                .getRequestPutBuilder()
                                .setKey(ByteString.copyFromUtf8("/other/" + names.incrementAndGet()));
                    }
                    Insist.on(() -> client.kv().txn(txn.build()));
                }
            }
        }
    }

    private List<String> refusals() throws IOException, InterruptedException {
        return metrics.text()
                .lines()
                .filter(line -> line.startsWith("garboard_writes_refused"))
                .toList();
    }
}
