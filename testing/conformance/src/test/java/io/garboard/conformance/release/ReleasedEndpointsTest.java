package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every released route and metric is still served. The lists are in {@code resources/released}. */
@Tag("conformance")
class ReleasedEndpointsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private String consoleToken = "";

    @Test
    void routesAndMetricsAreServed(@TempDir Path directory) throws Exception {
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of("secrets/"));
        Path backups = Files.writeString(
                directory.resolve("backup.yaml"), "store: {type: directory, path: " + directory + "}");
        String console = "http://127.0.0.1:" + ServerProcess.somePort();
        try (ClusterProcesses cluster = ClusterProcesses.launch(
                ServerKind.GARBOARD_LMDB, 2, keys.flag(), "--backup-config=" + backups, "--metrics=extensive")) {
            ServerProcess member = cluster.member(1);
            member.stop();
            member.startWithoutWaiting("--console-listen-url=" + console);
            member.awaitReady();
            consoleToken = Files.readString(member.dataDirectory().resolve("console-token"))
                    .strip();
            new Etcdctl(member.endpoint()).insist("put", "secrets/a", "b");
            new Etcdctl(member.endpoint()).insist("put", "/registry/pods/a/b", "c");
            assertThat(send(member.endpoint() + "/v3/never/released").statusCode())
                    .isEqualTo(404);
            assertThat(send(console + "/v3/never/released").statusCode()).isEqualTo(404);
            String served = send(member.endpoint() + "/metrics").body();
            for (String line : released("routes.txt")) {
                String[] route = line.split(" ", 2);
                if (route[0].equals("grpc")) {
                    // Each served method has its counters from the start.
                    assertThat(served.contains(
                                    route[1].replaceAll("(.*)/(.*)", "grpc_method=\"$2\",grpc_service=\"$1\"")))
                            .as(line)
                            .isTrue();
                } else {
                    assertThat(send((route[0].equals("console") ? console : member.endpoint()) + route[1])
                                    .statusCode())
                            .as(line)
                            .isNotEqualTo(404);
                }
            }
            List<String> missing = new ArrayList<>(released("metrics.txt"));
            Await.until(PATIENCE, () -> "released metrics are missing: " + missing, () -> {
                String metrics = send(member.endpoint() + "/metrics").body();
                missing.removeIf(metric -> metrics.contains("# TYPE " + metric + "\n"));
                return missing.isEmpty();
            });
        }
    }

    private static List<String> released(String list) throws IOException {
        return Files.readAllLines(Path.of("src/test/resources/released", list)).stream()
                .skip(1)
                .toList();
    }

    /** API routes get a malformed body, so that nothing is executed. */
    private HttpResponse<String> send(String url) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                .timeout(PATIENCE)
                .header("authorization", "Bearer " + consoleToken);
        if (url.contains("/v3/")) {
            request.POST(HttpRequest.BodyPublishers.ofString("malformed"));
        }
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
