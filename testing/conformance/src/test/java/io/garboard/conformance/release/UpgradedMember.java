package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Children;
import io.garboard.conformance.harness.EtcdClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A member of a kit on loopback, whose program can change between starts. */
final class UpgradedMember implements AutoCloseable {

    private static final int EXIT_TO_RESTART = 75;

    private final Path kit;
    private final String name;
    private final int port;
    private final EtcdClient client;
    private List<String> program;
    private Process process;
    private boolean isDown;

    UpgradedMember(Path kit, String name, int port, List<String> program) throws IOException {
        this.kit = kit;
        this.name = name;
        this.port = port;
        this.program = program;
        this.client = EtcdClient.ofKit(port, kit, 1 << 20);
        start();
    }

    void start() throws IOException {
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of("server", "--config-file=" + configFile()));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()))
                .start();
        Children.add(process);
        isDown = false;
    }

    /** Acts as a supervisor does, since a founding member may ask for a restart. */
    void restartIfAsked() throws IOException {
        if (!isDown && !process.isAlive()) {
            assertThat(process.exitValue()).as(logTail()).isEqualTo(EXIT_TO_RESTART);
            start();
        }
    }

    void stop() throws InterruptedException {
        isDown = true;
        process.destroy();
        assertThat(process.waitFor()).as(logTail()).isZero();
    }

    void startOn(List<String> next) throws IOException {
        program = next;
        start();
    }

    void kill() {
        isDown = true;
        Children.remove(process.destroyForcibly().onExit().join());
    }

    Path configFile() {
        return kit.resolve(name + "/garboard.yaml");
    }

    String endpoint() {
        return "https://127.0.0.1:" + port;
    }

    EtcdClient client() {
        return client;
    }

    private Path logFile() {
        return kit.resolveSibling(name + ".log");
    }

    String logTail() {
        try {
            String log = Files.readString(logFile());
            return name + ":\n" + log.substring(Math.max(0, log.length() - 4_000));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        kill();
        client.close();
    }
}
