package io.garboard.conformance.harness;

import io.garboard.conformance.harness.Etcdctl.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A program that works on files and ends: {@code etcdutl}, and {@code garboard} with the same commands. */
public enum Tool {
    ETCDUTL,
    GARBOARD;

    private static final long TIMEOUT_SECONDS = 300;

    /** The one that makes data directories for this kind of server. */
    public static Tool of(ServerKind kind) {
        return kind.isGarboard() ? GARBOARD : ETCDUTL;
    }

    /** The program, for a command line. */
    public List<String> command() {
        if (this == ETCDUTL) {
            return List.of(Binaries.etcdutl().toString());
        }
        return GarboardCommand.withOptions(List.of());
    }

    /** Runs it, whatever comes of it. Garboard's commands run in this JVM, unless {@code -Dspawn=true} is set. */
    public Result run(String... arguments) throws IOException, InterruptedException {
        // Undelete may ask on the standard input, which is Surefire's here. The version is the package's.
        boolean needsProcess =
                Stream.of(arguments).anyMatch(each -> each.equals("undelete") || each.equals("--version"));
        if (this == GARBOARD && !needsProcess && !Boolean.getBoolean("spawn")) {
            return InProcessCommands.run(List.of(arguments), TIMEOUT_SECONDS);
        }
        return spawn(arguments);
    }

    /** In this JVM, for a command of Garboard's that is known to ask nothing. {@code started} gets its thread. */
    public Result runUnattended(List<String> arguments, Consumer<Thread> started) throws InterruptedException {
        return InProcessCommands.run(arguments, TIMEOUT_SECONDS, started);
    }

    /** In a process of its own: for tests of the TLS settings, which a JVM reads only before its first handshake. */
    public Result spawn(String... arguments) throws IOException, InterruptedException {
        // As the launcher runs commands in a small container. Little of what these short ones compile is used again.
        List<String> options = List.of("-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=5");
        List<String> command = new ArrayList<>(this == ETCDUTL ? command() : GarboardCommand.withOptions(options));
        command.addAll(List.of(arguments));
        Path out = Files.createTempFile("tool-", ".out");
        Path err = Files.createTempFile("tool-", ".err");
        try {
            Process process = new ProcessBuilder(command)
                    .redirectOutput(out.toFile())
                    .redirectError(err.toFile())
                    .start();
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
                throw new AssertionError(command + " does not end: " + Files.readString(out) + Files.readString(err));
            }
            return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
        } finally {
            Files.delete(out);
            Files.delete(err);
        }
    }

    /** Runs it and returns what it printed. */
    public String output(String... arguments) throws IOException, InterruptedException {
        Result result = run(arguments);
        if (result.exitCode() != 0) {
            throw new IOException(this + " " + List.of(arguments) + " ended with " + result.exitCode() + ": "
                    + result.out() + result.err());
        }
        return result.out();
    }
}
