package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The commands of one section of the manual, to be run as they are printed there. */
public final class Runbook {

    private static final Pattern COMMAND = Pattern.compile("`(?:``\\s*)?((?:etcdctl|etcdutl|etcd|garboard) [^`]+)`");

    private static final Duration PATIENCE = Duration.ofMinutes(5);

    private final List<String> commands = new ArrayList<>();
    private int next;

    private Runbook() {}

    static Runbook section(String title) throws IOException {
        return section("clustering.md", title);
    }

    /** A section of the disaster recovery page. */
    public static Runbook recovery(String title) throws IOException {
        return section("disaster-recovery.md", title);
    }

    /**
     * Reads the commands of a section.
     *
     * @param document in {@code docs}
     * @param title of the section, a heading of the third level
     */
    public static Runbook section(String document, String title) throws IOException {
        String text = Files.readString(Binaries.repositoryRoot().resolve("docs").resolve(document));
        String heading = "## " + title + "\n";
        assertThat(text).contains(heading);
        String section = text.substring(text.indexOf(heading) + heading.length());
        Matcher matcher = COMMAND.matcher(section.split("\n##", 2)[0]);
        Runbook runbook = new Runbook();
        while (matcher.find()) {
            runbook.commands.add(matcher.group(1).replaceAll("[\\s\\\\]+", " "));
        }
        return runbook;
    }

    /** Moves on to the next command without running this one. */
    public void skip() {
        next++;
    }

    /**
     * Runs the next command, which must succeed, and tells what it printed. Tried again, as the text says, while members
     * have not been connected for long enough, and while the cluster says that it cannot now: what was taken although its
     * answer did not come is refused the second time, and would fail the test.
     *
     * @param variables of the shell, such as {@code REST}
     * @param examples what the text has as examples, and what is true instead
     */
    public String run(Map<String, String> variables, Map<String, String> examples)
            throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        Result result = attempt(variables, examples);
        while (result.exitCode() != 0 && Insist.isPassing(result.out()) && System.nanoTime() < deadlineNanos) {
            Thread.sleep(Etcdctl.RETRY_MILLIS);
            result = attempt(variables, examples);
        }
        assertThat(result.exitCode()).as("%s", result).isZero();
        next++;
        return result.out();
    }

    /** Runs the same command, which must succeed; the next call runs it once more. */
    void repeat(Map<String, String> variables, Map<String, String> examples) throws IOException, InterruptedException {
        Result result = attempt(variables, examples);
        assertThat(result.exitCode()).as("%s", result).isZero();
    }

    /** Whether the same command succeeds; the next call runs it once more. */
    boolean succeeds(Map<String, String> variables, Map<String, String> examples)
            throws IOException, InterruptedException {
        return attempt(variables, examples).exitCode() == 0;
    }

    /** Starts the next command, which does not end by itself; what it prints goes where the test's output goes. */
    public Process start(Map<String, String> examples) throws IOException {
        String command = with(examples);
        next++;
        String program =
                command.startsWith("garboard ") ? garboard() + command.substring("garboard".length()) : command;
        return shell("exec " + program).inheritIO().start();
    }

    public boolean isDone() {
        return next == commands.size();
    }

    private record Result(String command, int exitCode, String out) {}

    private Result attempt(Map<String, String> variables, Map<String, String> examples)
            throws IOException, InterruptedException {
        String command = with(examples);
        ProcessBuilder builder = shell("garboard() { " + garboard() + " \"$@\"; }; " + command);
        builder.environment().putAll(variables);
        Process process = builder.redirectErrorStream(true).start();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(command, process.waitFor(), out);
    }

    /** Those that the next command has. */
    public Map<String, String> among(Map<String, String> examples) {
        Map<String, String> some = new HashMap<>(examples);
        some.keySet().removeIf(example -> !commands.get(next).contains(example));
        return some;
    }

    private String with(Map<String, String> examples) {
        String command = commands.get(next);
        for (Map.Entry<String, String> example : examples.entrySet()) {
            assertThat(command).contains(example.getKey());
            command = command.replace(example.getKey(), example.getValue());
        }
        return command;
    }

    private static ProcessBuilder shell(String script) {
        ProcessBuilder builder = new ProcessBuilder("sh", "-uc", script);
        // Its own five seconds are an operator's patience, and no promise of a server's.
        builder.environment().putAll(Map.of("ETCDCTL_COMMAND_TIMEOUT", "60s", "ETCDCTL_DIAL_TIMEOUT", "60s"));
        builder.environment()
                .merge(
                        "PATH",
                        Binaries.etcdctl().resolveSibling("").toString(),
                        (path, etcdctl) -> etcdctl + ":" + path);
        return builder;
    }

    private static String garboard() {
        return "'" + String.join("' '", Tool.GARBOARD.command()) + "'";
    }
}
