package io.garboard.conformance.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.Children;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.GarboardCommand;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A member of a kit, with the settings for 256 MiB. With {@code -Dcgroup} it runs in a new cgroup of that size, or of
 * {@code -Dmemory=384M}, and a package's launcher chooses the settings.
 */
final class SmallMember implements AutoCloseable {

    private static final boolean IN_CGROUP = System.getProperty("cgroup") != null;
    private static final int EXIT_TO_RESTART = 75;
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final String name;
    private final int port;
    private final Path kit;
    private final Path log;
    private final String cgroup;
    private Process process;
    private long peakAnonymousMib;

    SmallMember(Path kit, String name, int port) throws IOException {
        this.kit = kit;
        this.name = name;
        this.port = port;
        this.log = kit.resolveSibling(name + ".log");
        this.cgroup = IN_CGROUP ? newCgroup() : "";
        this.process = start();
    }

    private static String newCgroup() throws IOException {
        Path script = Binaries.repositoryRoot().resolve("testing/drivers/memory-cgroup");
        Process maker = new ProcessBuilder(script.toString(), System.getProperty("memory", "256M"))
                .redirectErrorStream(true)
                .start();
        String output = String.join("\n", maker.inputReader().readAllLines());
        assertThat(maker.onExit().join().exitValue()).as(output).isZero();
        return output;
    }

    private Process start() throws IOException {
        List<String> command = new ArrayList<>();
        if (IN_CGROUP) {
            command.addAll(List.of("sh", "-c", "echo $$ >\"$0/cgroup.procs\" && exec \"$@\"", cgroup));
            command.addAll(GarboardCommand.withOptions(List.of()));
        } else {
            command.addAll(GarboardCommand.withOptions(List.of(
                    "-XX:+UseSerialGC",
                    "-Xmn12m",
                    "-Xmx72m",
                    "-XX:MaxDirectMemorySize=56m",
                    "-XX:+ExitOnOutOfMemoryError")));
        }
        command.addAll(List.of("server", "--config-file=" + kit.resolve(name + "/garboard.yaml")));
        Process started = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        Children.add(started);
        return started;
    }

    /** Returns whether it serves. Starts it again if it has asked for that, as a founding member may. */
    boolean isReady() throws IOException, InterruptedException {
        if (!process.isAlive() && process.exitValue() == EXIT_TO_RESTART) {
            process = start();
        }
        requireAlive();
        try {
            return get("/readyz").statusCode() == 200;
        } catch (IOException _) {
            return false;
        }
    }

    void requireAlive() throws IOException {
        if (!process.isAlive()) {
            String text = log();
            throw new AssertionError(name + " ended with " + process.exitValue() + "\n"
                    + text.substring(Math.max(0, text.length() - 3_000)));
        }
    }

    /** Returns the most anonymous memory that any call has seen. */
    long samplePeakAnonymousMib() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/" + process.pid() + "/status"))) {
            if (line.startsWith("RssAnon:")) {
                peakAnonymousMib = Math.max(peakAnonymousMib, Long.parseLong(line.replaceAll("\\D", "")) >> 10);
            }
        }
        return peakAnonymousMib;
    }

    /** Returns the value of a metric without labels. */
    double metric(String metric) throws IOException, InterruptedException {
        return get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(metric + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(metric.length())))
                .findFirst()
                .orElseThrow();
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        URI url = URI.create("http://127.0.0.1:" + (port + 2) + path);
        return HTTP.send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofString());
    }

    EtcdClient connect(int windowBytes) {
        return EtcdClient.ofKit(port, kit, windowBytes);
    }

    String log() throws IOException {
        return Files.readString(log);
    }

    @Override
    public void close() throws IOException {
        Children.remove(process.destroyForcibly().onExit().join());
        if (IN_CGROUP) {
            Files.delete(Path.of(cgroup));
        }
    }
}
