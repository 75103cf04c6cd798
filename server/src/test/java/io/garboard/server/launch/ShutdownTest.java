package io.garboard.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.server.config.LoggingConfig;
import io.garboard.server.launch.ServerAssembly.RunningServer;
import io.garboard.server.logging.LoggingSetup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the shutdown hook in a JVM of its own, since the hook halts it. A fake stands in for the member. */
class ShutdownTest {

    @ParameterizedTest
    @CsvSource({"false, 0, stopped", "true, 1, broken component"})
    void theExitCodeAndTheLogTellWhetherTheServerStopped(
            boolean fails, int exitCode, String logged, @TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Stopping.class.getName(),
                        String.valueOf(fails))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES)).isTrue();
        } finally {
            process.destroyForcibly();
        }

        assertThat(process.exitValue()).as(Files.readString(log)).isEqualTo(exitCode);
        assertThat(Files.readString(log)).contains(logged);
    }

    public record Stopping(boolean fails) implements RunningServer {

        public static void main(String[] arguments) throws Exception {
            LoggingSetup.start(new LoggingConfig("info", LoggingConfig.Format.JSON, List.of("stderr"), true, null));
            Shutdown shutdown = new Shutdown();
            shutdown.install();
            shutdown.running(new Stopping(Boolean.parseBoolean(arguments[0])), null);
            // Returning from main runs the hook, as a signal does.
        }

        @Override
        public List<String> clientUrls() {
            return List.of();
        }

        @Override
        public void close() {
            if (fails) {
                throw new IllegalStateException("broken component");
            }
        }
    }
}
