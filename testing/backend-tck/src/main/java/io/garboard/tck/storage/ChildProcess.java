package io.garboard.tck.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A child JVM that runs {@link ChildMain} with this JVM's class path and flags. Its standard output is read line by
 * line, and its standard error is included in failure messages.
 */
final class ChildProcess implements AutoCloseable {

    /** The child is killed after this time, so that a hang cannot block the reader of its output. */
    private static final long LIFE_SECONDS_MAX = 100;

    private static final long EXIT_WAIT_SECONDS = 60;

    private final Process process;
    private final BufferedReader output;
    private final Path errors;

    private ChildProcess(Process process, Path errors) {
        this.process = process;
        this.errors = errors;
        CompletableFuture.delayedExecutor(LIFE_SECONDS_MAX, TimeUnit.SECONDS)
                .execute(() -> process.toHandle().destroyForcibly());
        this.output = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8));
    }

    /**
     * Starts a child that runs {@code command} on {@code directory}. Its standard error and its {@link #scratch}
     * directory go into {@code temporary}.
     */
    static ChildProcess start(
            BackendUnderTest backend, String command, Path directory, Path temporary, String... arguments)
            throws IOException {
        List<String> line = new ArrayList<>();
        line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        line.addAll(flags());
        // A child runs for only a second or two, so using only the C1 compiler saves CPU time.
        line.add("-XX:TieredStopAtLevel=1");
        line.add("-Djava.io.tmpdir=" + Files.createDirectories(scratch(temporary)));
        line.add("-XX:ErrorFile=" + temporary.resolve("crash.log"));
        line.add("-XX:-CreateCoredumpOnCrash");
        line.add("-cp");
        line.add(System.getProperty("java.class.path"));
        line.add(ChildMain.class.getName());
        line.add(command);
        line.add(backend.provider().name());
        line.add(directory.toString());
        line.add(Integer.toString(backend.options().size()));
        backend.options().forEach((name, value) -> line.add(name + "=" + value));
        line.addAll(List.of(arguments));
        Path errors = Files.createTempFile(temporary, "child", ".err");
        return new ChildProcess(
                new ProcessBuilder(line)
                        .redirectError(ProcessBuilder.Redirect.appendTo(errors.toFile()))
                        .start(),
                errors);
    }

    /** Returns the {@code java.io.tmpdir} of the children that were started with {@code temporary}. */
    static Path scratch(Path temporary) {
        return temporary.resolve("scratch");
    }

    /** Returns this JVM's flags, except for Surefire's properties and for agents, which open a port or write a file. */
    private static List<String> flags() {
        return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> !flag.startsWith("-agent") && !flag.startsWith("-javaagent"))
                .filter(flag -> !flag.startsWith("-Xrunjdwp") && !flag.startsWith("-Dsurefire"))
                .toList();
    }

    /** The next line that the child prints, or null if it has ended. */
    @Nullable
    String nextLine() throws IOException {
        return output.readLine();
    }

    /** Fails unless the next line is {@code expected}. */
    void expect(String expected) throws IOException {
        String line = nextLine();
        if (!expected.equals(line)) {
            throw failure("expected it to print '" + expected + "' but got '" + line + "'");
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Closes the child's standard input, which tells a "hold" command to close its storage and exit. */
    void closeInput() throws IOException {
        process.getOutputStream().close();
    }

    /**
     * Kills the child with SIGKILL, and waits for its exit. Uses the process handle, because
     * {@link Process#destroyForcibly} would also discard the unread output.
     */
    void kill() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }

    /** Waits for the child to exit, and returns its exit code. Fails on a timeout. */
    int awaitExit() throws IOException, InterruptedException {
        if (!process.waitFor(EXIT_WAIT_SECONDS, TimeUnit.SECONDS)) {
            throw failure("it hangs");
        }
        return process.exitValue();
    }

    AssertionError failure(String message) throws IOException {
        return new AssertionError("child process: " + message + "\n" + Files.readString(errors));
    }

    @Override
    public void close() {
        kill();
    }
}
