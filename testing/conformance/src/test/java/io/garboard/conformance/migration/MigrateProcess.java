package io.garboard.conformance.migration;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Children;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** {@code garboard migrate} in the background, to be killed or waited for. {@link #close} kills it. */
public final class MigrateProcess implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final Path log;
    private final Process process;

    public MigrateProcess(Path directory, ServerProcess from, ServerProcess to, String... more) throws IOException {
        log = Files.createTempFile(directory, "migrate-", ".log");
        List<String> command = new ArrayList<>(Tool.GARBOARD.command());
        command.addAll(List.of("migrate", "--from", from.endpoint(), "--to", to.endpoint()));
        command.addAll(List.of(more));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Children.add(process);
    }

    /** Returns once it has begun to follow, or has ended. */
    void awaitFollowing() {
        Await.until(PATIENCE, () -> "it does not follow: " + told(), () -> told().contains(" behind ") || !isAlive());
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    void kill() {
        process.destroyForcibly();
    }

    /** Whether it ended as it should. */
    public boolean succeeds() {
        Await.until(PATIENCE, () -> "it does not end: " + told(), () -> !isAlive());
        return process.exitValue() == 0;
    }

    public String told() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        Children.remove(process.destroyForcibly().onExit().join());
    }
}
