package io.garboard.server.launch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher as a package has it, on a made-up cgroup tree, with a java that prints its options. */
class LauncherLimitsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0::/                  | memory.max                       | max                 | -Xmx6144m
            0::/                  | memory.max                       | 524288000           | -Xmx200m
            0::/unit              | unit/memory.high                 | 524288000           | -Xmx200m
            0::/unit              | unit/memory.high                 | 134217728           | -Xmx56m
            0::/pod/cri:a         | pod/cri:a/memory.max             | 524288000           | -Xmx200m
            0::/pod/a             | pod/memory.max                   | 524288000           | -Xmx200m
            4:memory:/pod/a       | memory/pod/a/memory.limit_in_bytes | 524288000         | -Xmx200m
            4:memory:/not/mounted | memory/memory.limit_in_bytes     | 524288000           | -Xmx200m
            4:memory:/            | memory/memory.limit_in_bytes     | 9223372036854771712 | -Xmx6144m
            0::/                  | memory.max                       | 201326592           | -Xmx56m -XX:MaxDirectMemorySize=56m
            0::/                  | memory.max                       | 268435456           | -Xmx72m -XX:MaxDirectMemorySize=56m
            0::/                  | memory.max                       | 402653184           | -Xmx153m -XX:MaxDirectMemorySize=103m
            0::/                  | memory.max                       | 402653184           | TieredStopAtLevel=1
            0::/                  | memory.max                       | 524288000           | -Xmx200m -XX:MaxDirectMemorySize=132m
            0::/                  | memory.max                       | 536870912           | -Xmx204m -XX:MaxDirectMemorySize=132m
            0::/                  | memory.max                       | 1073741824          | -Xmx409m -XX:MaxDirectMemorySize=409m
            0::/                  | memory.max                       | 134217728           | limit is 128 MiB, and a server needs at least 192 MiB
            0::/                  | memory.max                       | 268435456           | UseSerialGC -Xms24m -Xmn12m
            0::/                  | memory.max                       | 268435456           | TieredStopAtLevel=1
            0::/                  | memory.max                       | 536870912           | UseG1GC
            0::/pod/a             | pod/cpu.max                      | 400000 100000       | ParallelGCThreads=2
            3:cpu,cpuacct:/       | cpu/cpu.cfs_quota_us             | 50000               | UseSerialGC
            3:cpu,cpuacct:/       | cpu/cpu.cfs_quota_us             | -1                  | ParallelGCThreads=4
            """)
    void limitsDecideTheOptions(String cgroup, String file, String limit, String option, @TempDir Path root)
            throws Exception {
        assertThat(launch(root, cgroup, file, limit, "")).contains(option);
    }

    @Test
    void theHeapGrowsUntilG1NeedNotMarkIt(@TempDir Path root) throws Exception {
        String options = launch(root, "0::/", "memory.max", "536870912", "");
        int fullestPercent = 100 - number(options, "MinHeapFreeRatio");
        assertThat(fullestPercent).isLessThanOrEqualTo(number(options, "InitiatingHeapOccupancyPercent"));
    }

    @ParameterizedTest
    @CsvSource({"26.0.2, InitiatingHeapOccupancyPercent, G1IHOP", "27, G1IHOP, InitiatingHeapOccupancyPercent"})
    void theMarkingThresholdHasTheNameOfItsJava(String java, String name, String other, @TempDir Path root)
            throws Exception {
        assertThat(launch(root, "0::/", "memory.max", "536870912", "", "server", java))
                .contains("-XX:" + name + "=70")
                .doesNotContain(other);
    }

    @Test
    void withoutALimitG1AdaptsItsMarkingThreshold(@TempDir Path root) throws Exception {
        assertThat(launch(root, "0::/", "memory.max", "max", ""))
                .contains("UseG1GC", "MinHeapFreeRatio=10")
                .doesNotContain("G1UseAdaptiveIHOP");
    }

    @ParameterizedTest
    @ValueSource(strings = {"server", "status"})
    void theFirstHeapFitsInTheUsersMaximum(String command, @TempDir Path root) throws Exception {
        assertThat(launch(root, "0::/", "memory.max", "max", "-Xmx28m", command))
                .contains("-Xms24m");
    }

    @Test
    void aProxyKeepsSoftReferencesWhileTheHeapHasRoom(@TempDir Path root) throws Exception {
        String options = launch(root, "0::/", "memory.max", "268435456", "", "proxy");
        assertThat(Duration.ofMillis(number(options, "SoftRefLRUPolicyMSPerMB")))
                .isGreaterThan(Duration.ofDays(1));
    }

    @Test
    void aCrashWritesNoMemoryToDisk(@TempDir Path root) throws Exception {
        assertThat(launch(root, "0::/", "memory.max", "max", ""))
                .contains("-XX:ErrorFile=/dev/null", "-XX:-HeapDumpOnOutOfMemoryError", "-XX:-CreateCoredumpOnCrash")
                .contains("core limit 0\n");
        assertThat(root.resolve("proc/self/coredump_filter")).hasContent("0");
    }

    @Test
    void aCrashCanBeDebuggedOnRequest(@TempDir Path root) throws Exception {
        assertThat(launch(root, "0::/", "memory.max", "max", "-XX:+CreateCoredumpOnCrash -XX:ErrorFile=/private/log"))
                .containsSubsequence("-XX:ErrorFile=/dev/null", "-XX:ErrorFile=/private/log")
                .doesNotContain("-XX:-CreateCoredumpOnCrash");
        assertThat(root.resolve("proc/self/coredump_filter")).doesNotExist();
    }

    private static int number(String options, String name) {
        return Pattern.compile("-XX:" + name + "=(\\d+)")
                .matcher(options)
                .results()
                .mapToInt(match -> Integer.parseInt(match.group(1)))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Serial", "Parallel", "Z", "Shenandoah"})
    void theUsersCollectorReplacesG1AndItsSizes(String collector, @TempDir Path root) throws Exception {
        String option = "-XX:+Use" + collector + "GC";
        assertThat(launch(root, "0::/", "memory.max", "max", option))
                .contains(option)
                .doesNotContain("G1", "MaxNewSize");
    }

    @ParameterizedTest
    @CsvSource({"server, 268435456", "proxy, max", "status, max"})
    void theUsersG1ReplacesSerial(String command, String limit, @TempDir Path root) throws Exception {
        assertThat(launch(root, "0::/", "memory.max", limit, "-XX:+UseG1GC", command))
                .contains("UseG1GC")
                .doesNotContain("UseSerialGC");
    }

    @ParameterizedTest
    @CsvSource({
        "server, -Xmx1g, server",
        "etcd, -Xmx1g, server",
        "status, -Xmx1g, classes",
        "proxy, -Xmx1g, classes",
        "server, -javaagent:a.jar, classes",
        "server, -Dcom.sun.management.jmxremote, classes",
        "server, --add-opens=java.base/java.nio=ALL-UNNAMED, classes",
        "server, -XX:StartFlightRecording, classes"
    })
    void aMemberGetsTheLinkedArchiveIfTheJvmTakesIt(String command, String options, String archive, @TempDir Path root)
            throws Exception {
        assertThat(launch(root, "0::/", "memory.max", "max", options, command)).contains("/app/" + archive + ".jsa");
    }

    @Test
    void aRelativePathWorksWithAnExportedCdpath(@TempDir Path root) throws Exception {
        String jar = "-jar " + root.toRealPath() + "/app/garboard.jar";
        assertThat(launch(root, "0::/", "memory.max", "max", "")).contains(jar);

        Path launcher = root.resolve("bin/garboard");
        Files.writeString(launcher, Files.readString(launcher).replace("; cd /", ""));
        ProcessBuilder start = new ProcessBuilder("sh", "bin/garboard", "server")
                .directory(root.toFile())
                .redirectErrorStream(true);
        start.environment().remove("GARBOARD_JAVA_HOME");
        start.environment().put("TMPDIR", root.toString());
        start.environment().put("CDPATH", ".");
        assertThat(new String(start.start().getInputStream().readAllBytes(), UTF_8))
                .contains(jar);
    }

    private static String launch(Path root, String cgroup, String file, String limit, String options) throws Exception {
        return launch(root, cgroup, file, limit, options, "server");
    }

    private static String launch(Path root, String cgroup, String file, String limit, String options, String command)
            throws Exception {
        return launch(root, cgroup, file, limit, options, command, "25");
    }

    private static String launch(
            Path root, String cgroup, String file, String limit, String options, String command, String java)
            throws Exception {
        String launcher = Files.readString(Path.of("../bin/garboard"))
                .replace("/proc/", root + "/proc/")
                .replace("/sys/fs/", root + "/")
                .replace("set -eu", "set -eu; umask 022; cd /")
                .replace("$(nproc", "$(echo 16");
        Map<String, String> files = Map.of(
                "bin/garboard",
                launcher,
                "app/garboard.jar",
                "",
                "app/jvm.options",
                "",
                "runtime/release",
                "JAVA_VERSION=\"" + java + "\"",
                "runtime/bin/java",
                "#!/bin/sh\necho \"$@\"\necho core limit $(ulimit -H -c)",
                "proc/meminfo",
                "MemTotal: 16000000 kB",
                "proc/self/cgroup",
                cgroup,
                "cgroup/cpu/cpu.cfs_period_us",
                "100000",
                "cgroup/" + file,
                limit);
        for (var entry : files.entrySet()) {
            Path path = root.resolve(entry.getKey());
            Files.createDirectories(path.getParent());
            Files.writeString(path, entry.getValue() + "\n").toFile().setExecutable(true);
        }
        ProcessBuilder start = new ProcessBuilder("sh", root + "/bin/garboard", command).redirectErrorStream(true);
        start.environment().remove("GARBOARD_JAVA_HOME");
        start.environment().put("TMPDIR", root.toString());
        start.environment().put("GARBOARD_JAVA_OPTS", options);
        return new String(start.start().getInputStream().readAllBytes(), UTF_8);
    }
}
