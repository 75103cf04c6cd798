package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Runs the tutorial's {@code sh} blocks in one shell, on free ports, and expects the lines of its {@code text} blocks. */
record Tutorial(Path directory) {

    void run() throws IOException, InterruptedException {
        String page = withFreePorts(Files.readString(Binaries.repositoryRoot().resolve("docs/tutorial.md")));
        // bin/garboard might rebuild the jar under other tests.
        Path launcher = Files.writeString(
                Files.createDirectory(directory.resolve("bin")).resolve("garboard"),
                "#!/bin/sh\nexec '" + String.join("' '", Tool.GARBOARD.command()) + "' \"$@\"\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
        Files.createSymbolicLink(directory.resolve("bin/etcdctl"), Binaries.etcdctl());
        Path out = directory.resolve("out");
        String script = "trap '[ $? = 0 ] || { tail -n 8 *.log; kill -9 $(jobs -p); }' EXIT\n"
                + String.join("", blocks(page, "sh"));
        ProcessBuilder builder = new ProcessBuilder("bash", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(out.toFile());
        builder.environment()
                .putAll(Map.of(
                        "GARBOARD", launcher.toString(), "HOME", directory.toString(), "TMPDIR", directory.toString()));
        Process shell = builder.start();
        try {
            assertThat(shell.waitFor(10, TimeUnit.MINUTES) && shell.exitValue() == 0)
                    .as(() -> contentOf(out.toFile()))
                    .isTrue();
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
        }
        assertThat(out)
                .content()
                .containsSubsequence(Pattern.compile("[\n…]")
                        .splitAsStream(String.join("", blocks(page, "text")))
                        .filter(part -> !part.isEmpty())
                        .toList());
    }

    private static String withFreePorts(String page) throws IOException {
        Map<String, String> ports = new HashMap<>();
        for (String port : List.of("12379", "22379", "32379", "16443")) {
            ports.put(port, String.valueOf(ServerProcess.threePorts()));
        }
        return Pattern.compile(String.join("|", ports.keySet()))
                .matcher(page)
                .replaceAll(port -> ports.get(port.group()));
    }

    private static List<String> blocks(String page, String language) {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(page)
                .results()
                .map(block -> block.group(1))
                .toList();
    }
}
