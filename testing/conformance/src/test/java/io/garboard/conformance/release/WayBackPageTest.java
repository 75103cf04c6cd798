package io.garboard.conformance.release;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the blocks of {@code docs/back-to-etcd.md} as they are printed, with the mistakes that an operator can make. */
@Tag("conformance")
class WayBackPageTest {
    // Each block is known by a text in it.
    private static final String REHEARSE = "snapshot save";
    private static final String EXPORT = "export /var/lib/etcd";
    private static final String EXPORT_BACKUPS = "export --backup-config";
    private static final String RESTORE = "restore ~/plain.db";
    private static final String START = "ETCD_IMAGE";
    private static final String CLEAN_UP = "rm -rf ~/plain.db";

    @TempDir
    private Path directory;

    private List<ServerProcess> members;
    private String firstOnPath = "";

    private record Outcome(int exitCode, String output) {}

    @BeforeEach
    void installPrograms() throws IOException {
        for (String folder : List.of("bin", "packaged")) {
            Path garboard = Files.writeString(
                    Files.createDirectory(directory.resolve(folder)).resolve("garboard"),
                    "#!/bin/sh\nexec '" + String.join("' '", Tool.GARBOARD.command()) + "' \"$@\"\n");
            assertThat(garboard.toFile().setExecutable(true)).isTrue();
        }
        Files.copy(Binaries.repositoryRoot().resolve("bin/etcdutl"), directory.resolve("packaged/etcdutl"));
    }

    @Test
    void fromTheBackupsOntoANewDisk() throws Exception {
        Path store = Files.createDirectory(directory.resolve("store"));
        Path backups =
                Files.writeString(directory.resolve("backup.yaml"), "store: {type: directory, path: " + store + "}");
        try (ServerProcess node = ServerProcess.launch(ServerKind.GARBOARD_LMDB, "--backup-config=" + backups);
                ServerProcess etcd = ServerProcess.prepare(ServerKind.ETCD)) {
            members = List.of(etcd);
            put(node, "saved");
            assertThat(run(node, REHEARSE)).contains("\"Count\" : 1");
            Tool.GARBOARD.output("backup", "now", "--endpoints=" + node.endpoint());
            node.kill();

            run(etcd, EXPORT_BACKUPS);
            run(etcd, RESTORE);
            etcd.start();

            assertThat(get(etcd)).isEqualTo("saved");
            assertThat(new Etcdctl(etcd.endpoint())
                            .run("get", "key", "--rev=50")
                            .err())
                    .as("a revision that a client may have seen")
                    .contains("compacted");
        }
    }

    @Test
    void theStepsSurviveTheWrongToolAndRepetitionAndASecondImport() throws Exception {
        try (ServerProcess node = ServerProcess.launch(ServerKind.ETCD)) {
            members = List.of(node);
            put(node, "before the first import");
            restartAs(node, ServerKind.GARBOARD_LMDB);
            put(node, "current");
            node.kill();
            Path manifest = home(node).resolve("manifests/etcd.yaml");
            Files.writeString(home(node).resolve("etcd.yaml"), "image: garboard\n");
            run(node, EXPORT);
            assertThat(run(node, EXPORT)).doesNotContain("warning");

            firstOnPath = directory.resolve("packaged") + ":";
            assertThat(refused(node, RESTORE)).contains("writes Garboard's format");
            assertThat(refused(node, REHEARSE)).contains("etcd's own programs");
            refused(node, START);
            refused(node, CLEAN_UP);
            assertThat(manifest).doesNotExist();
            assertThat(node.dataDirectory().resolve("member/storage")).isDirectory();

            firstOnPath = "";
            for (String block : List.of(RESTORE, RESTORE, START, START)) {
                run(node, block);
            }
            assertThat(manifest).hasContent("image: etcd");
            assertThat(refused(node, RESTORE)).contains("has not been stopped");
            Files.delete(manifest);
            assertThat(refused(node, RESTORE)).contains("may have later writes");
            assertThat(refused(node, EXPORT)).contains("step 5 has run");
            node.become(ServerKind.ETCD);
            node.start();
            assertThat(get(node)).isEqualTo("current");

            // As if there had been two imports, and the first copy were deleted.
            Path data = node.dataDirectory();
            Files.move(data.resolve("etcd-before-import"), data.resolve("etcd-before-import-2"));
            restartAs(node, ServerKind.GARBOARD_LMDB);
            node.stop();
            Files.move(data.resolve("member"), directory.resolve("undone"));
            Files.move(data.resolve("etcd-before-import-3"), data.resolve("member"));
            node.become(ServerKind.ETCD);
            node.start();
            assertThat(get(node)).isEqualTo("current");
        }
    }

    @Test
    void aMemberThatWasDownSaysSoAndCannotJoinWithItsOwnFile() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 3)) {
            members = cluster.members();
            ServerProcess stale = members.get(0);
            put(stale, "early");
            stale.stop();
            put(members.get(1), "late");
            members.subList(1, 3).forEach(ServerProcess::kill);

            assertThat(run(stale, EXPORT)).contains("compare the other members", "WAL ends in term");
            run(members.get(1), EXPORT);
            Files.copy(
                    home(members.get(1)).resolve("plain.db"),
                    home(members.get(2)).resolve("plain.db"));
            for (ServerProcess node : members) {
                run(node, RESTORE);
                node.become(ServerKind.ETCD);
                node.startWithoutWaiting();
            }

            assertThat(get(members.get(2))).isEqualTo("late");
            Await.until(Duration.ofMinutes(3), stale::logTail, () -> stale.log().contains("cluster ID mismatch"));
        }
    }

    private static void restartAs(ServerProcess node, ServerKind kind) throws IOException {
        node.stop();
        node.become(kind);
        node.start();
    }

    private static void put(ServerProcess node, String value) throws Exception {
        new Etcdctl(node.endpoint()).insist("put", "key", value);
    }

    private static String get(ServerProcess node) throws Exception {
        return new Etcdctl(node.endpoint())
                .insist("get", "key", "--print-value-only")
                .out()
                .strip();
    }

    /** Also stands for the node's /etc/kubernetes. */
    private Path home(ServerProcess node) throws IOException {
        return Files.createDirectories(directory.resolve(node.peerPort() + "/manifests"))
                .getParent();
    }

    private String run(ServerProcess node, String block) throws Exception {
        Outcome outcome = attempt(node, block);
        assertThat(outcome.exitCode).as(outcome.output).isZero();
        return outcome.output;
    }

    private String refused(ServerProcess node, String block) throws Exception {
        Outcome outcome = attempt(node, block);
        assertThat(outcome.exitCode).as(outcome.output).isNotZero();
        return outcome.output;
    }

    private Outcome attempt(ServerProcess node, String block) throws Exception {
        String script = Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(Binaries.repositoryRoot().resolve("docs/back-to-etcd.md")))
                .results()
                .map(match -> match.group(1))
                .filter(text -> text.contains(block))
                .findFirst()
                .orElseThrow()
                .replace("/var/lib/etcd", node.dataDirectory().toString())
                .replace("/etc/garboard", directory.toString())
                .replace("/etc/kubernetes", home(node).toString());
        ProcessBuilder shell = new ProcessBuilder("bash", "-c", script).redirectErrorStream(true);
        shell.environment()
                .putAll(Map.of(
                        "HOME", home(node).toString(),
                        "PATH",
                                firstOnPath + directory.resolve("bin") + ":"
                                        + Binaries.etcdctl().resolveSibling("") + ":" + System.getenv("PATH"),
                        "NAME", node.name(),
                        "PEER_URL", node.peerUrl(),
                        "MEMBERS",
                                members.stream()
                                        .map(each -> each.name() + "=" + each.peerUrl())
                                        .collect(Collectors.joining(",")),
                        "ETCD_IMAGE", "etcd",
                        "ETCDCTL_ENDPOINTS", node.endpoint()));
        Process process = shell.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Outcome(process.waitFor(), output);
    }
}
