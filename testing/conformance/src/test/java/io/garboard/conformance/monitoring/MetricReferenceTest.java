package io.garboard.conformance.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Generates {@code docs/metrics.md} from what servers with every feature export, and fails if that page lacks a metric. */
@Tag("conformance")
class MetricReferenceTest {

    private static final String UPDATE =
            "mvn -Pconformance -pl :conformance -am verify -Dtest=MetricReferenceTest -Dsurefire.failIfNoSpecifiedTests=false -Dupdate";

    private static final String HEAD = """
            # Metric reference

            <!-- Generated from running servers: %s -->

            These are the metrics of members with TLS, encryption, backups and self-management, and of `garboard proxy`. A metric of a feature that is off is absent, and
            a few others, such as those of peer snapshots, appear only after their first event and may be missing here. [Monitoring](monitoring.md#metrics) says how to collect them, and which to watch.

            ## Garboard's own

            | Metric | Type | Meaning |
            |---|---|---|
            """.formatted(UPDATE);

    private static final String STANDARD = """

            ## Standard metrics

            These are etcd's, gRPC's, the JVM's and the process's. `/metrics` describes each, and [Compatibility](compatibility.md#metrics) has the differences from etcd.

            | Type | Metrics |
            |---|---|
            """;

    private static final Pattern FAMILY = Pattern.compile("(?m)^# HELP (\\S+) (.*)\n# TYPE \\1 (\\w+)$");
    private static final Pattern OWN_ROW = Pattern.compile("(?m)^\\| `(\\w+)` \\| (\\w+) \\| (.*) \\|$");
    private static final Pattern STANDARD_ROW = Pattern.compile("(?m)^\\| (\\w+) \\| `(.*)` \\|$");
    private static final String BETWEEN_NAMES = "`, `";

    /** What the page says of a metric. A standard one has no meaning there. */
    private record Metric(String name, String type, String meaning) {}

    private final Map<String, Metric> served = new TreeMap<>();

    @Test
    void thePageHasEveryMetric(@TempDir Path directory) throws Exception {
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of("/registry/secrets/"));
        Path store = Files.createDirectory(directory.resolve("store"));
        Path backups =
                Files.writeString(directory.resolve("backup.yaml"), "store: {type: directory, path: " + store + "}");
        try (ClusterProcesses cluster = ClusterProcesses.launchWithHttpsBeside(
                        List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE),
                        keys.flag(),
                        "--backup-config=" + backups,
                        "--metrics=extensive",
                        "--self-managed",
                        "--prefix-quota=/registry/events/=1MiB",
                        "--auto-tls");
                ServerProcess proxy = ServerProcess.launch(ServerKind.PROXY, keys.flag())) {
            cluster.awaitBackup();
            cluster.member(2).stop();
            cluster.member(2).start();
            for (ServerProcess server : List.of(proxy, cluster.member(1), cluster.member(2))) {
                new Etcdctl(server.endpoint()).insist("put", "/registry/secrets/a/b", "c");
                var _ = get(server, "/readyz");
                scrape(server);
            }
        }
        assertThat(served).hasSizeGreaterThan(150);

        Path file = Binaries.repositoryRoot().resolve("docs/metrics.md");
        Map<String, Metric> listed = read(Files.exists(file) ? Files.readString(file) : "");
        if (System.getProperty("update") != null) {
            // A released metric is never removed, even if this run has not seen it.
            listed.putAll(served);
            Files.writeString(file, page(listed.values()));
        }
        // These appear with a peer's first failure or snapshot, which a run may or may not have.
        served.keySet().removeIf(name -> name.startsWith("etcd_network_") && !listed.containsKey(name));
        assertThat(listed.values()).as("update it with: " + UPDATE).containsAll(served.values());
    }

    private static Map<String, Metric> read(String page) {
        Map<String, Metric> listed = new TreeMap<>();
        OWN_ROW.matcher(page)
                .results()
                .forEach(row -> listed.put(row.group(1), new Metric(row.group(1), row.group(2), row.group(3))));
        STANDARD_ROW.matcher(page).results().forEach(row -> {
            for (String name : row.group(2).split(BETWEEN_NAMES, -1)) {
                listed.put(name, new Metric(name, row.group(1), ""));
            }
        });
        return listed;
    }

    private static String page(Collection<Metric> metrics) {
        StringBuilder page = new StringBuilder(HEAD);
        Map<String, List<String>> standard = new TreeMap<>();
        for (Metric metric : metrics) {
            if (isOwn(metric.name())) {
                page.append("| `" + metric.name() + "` | " + metric.type() + " | " + metric.meaning() + " |\n");
            } else {
                standard.computeIfAbsent(metric.type(), _ -> new ArrayList<>()).add(metric.name());
            }
        }
        page.append(STANDARD);
        standard.forEach(
                (type, names) -> page.append("| " + type + " | `" + String.join(BETWEEN_NAMES, names) + "` |\n"));
        return page.toString();
    }

    private static boolean isOwn(String name) {
        return name.startsWith("garboard_");
    }

    private static String get(ServerProcess server, String path) throws Exception {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create(server.endpoint() + path))
                                .build(),
                        BodyHandlers.ofString())
                .body();
    }

    private void scrape(ServerProcess server) throws Exception {
        String text = get(server, "/metrics");
        FAMILY.matcher(text).results().forEach(family -> {
            String name = family.group(1);
            String meaning = isOwn(name) ? family.group(2).replace("|", "\\|") : "";
            served.put(name, new Metric(name, family.group(3), meaning));
        });
    }
}
