package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fails the file operations of a start in turn, in the C library, on both engines at once and without a good start in between.
 * Nothing may be taken for corruption, and all data is served once the faults end.
 */
@Tag("conformance")
class FailingStartTest {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String STARTED = "member started";
    private static final String FAULT = "injected fault";

    /** EIO, ENOSPC, ENOMEM and EACCES. */
    private static final List<String> ERRNOS = List.of("5", "5", "28", "12", "13");

    private final long seed = Long.getLong("seed", 1);

    @TempDir
    private Path directory;

    @Test
    void someOperationsFail() throws Exception {
        fail(Integer.getInteger("stride", 30));
    }

    @Test
    @Tag("slow")
    void everyOperationFails() throws Exception {
        fail(1);
    }

    private void fail(int stride) throws Exception {
        Path library = directory.resolve("failing-disk.so");
        Process compiler = new ProcessBuilder(
                        Binaries.find("cc").toString(),
                        "-shared",
                        "-fPIC",
                        "-o",
                        library.toString(),
                        "src/test/resources/failing-disk.c")
                .inheritIO()
                .start();
        assertThat(compiler.waitFor()).isZero();
        SplittableRandom random = new SplittableRandom(seed);

        try (ClusterProcesses cluster = ClusterProcesses.launch(
                List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE),
                "--snapshot-count=10",
                "--snapshot-catchup-entries=5")) {
            OldWrites.write(cluster, "first", "second");
            cluster.members().forEach(ServerProcess::kill);

            List<ServerProcess> left = new ArrayList<>(cluster.members());
            int starts = 0;
            for (int at = 1 + random.nextInt(stride); !left.isEmpty(); at += stride) {
                Map<ServerProcess, Integer> logged = new HashMap<>();
                for (ServerProcess member : left) {
                    member.environment(Map.of(
                            "LD_PRELOAD",
                            library.toString(),
                            "FAULT_DIR",
                            member.dataDirectory().toString(),
                            "FAULT_AT",
                            Integer.toString(at),
                            "FAULT_ERRNO",
                            ERRNOS.get(random.nextInt(ERRNOS.size())),
                            "FAULT_LASTS",
                            Integer.toString(random.nextInt(2))));
                    logged.put(member, member.log().length());
                    member.startWithoutWaiting();
                    starts++;
                }
                String replay = "operation " + at + "; replay with -Dtest=FailingStartTest -Dseed=" + seed;
                left.removeIf(member -> !endsWithFault(member, logged.get(member), replay));
            }
            System.out.println("FailingStartTest: " + starts + " starts");
            assertThat(starts * stride).as("operations of two starts").isGreaterThan(100);

            for (ServerProcess member : cluster.members()) {
                member.environment(Map.of("LD_PRELOAD", ""));
                member.startWithoutWaiting();
            }
            for (ServerProcess member : cluster.members()) {
                member.awaitReady();
                assertThat(OldWrites.read(member)).containsExactly("first", "second");
            }
        }
    }

    /** Returns false if the start had fewer operations. */
    private static boolean endsWithFault(ServerProcess member, int logged, String replay) {
        Await.eagerly(
                PATIENCE,
                () -> replay + "\n" + member.logTail(),
                () -> !member.isRunning() || member.log().indexOf(STARTED, logged) >= 0);
        member.kill();
        String log = member.log().substring(logged);
        assertThat(log)
                .as(replay)
                .doesNotContain("quarantined", "lost durable writes", "WAL is corrupt", "--drop-damaged-rows");
        assertThat(member.dataDirectory().resolve("member/set-aside"))
                .as(replay)
                .doesNotExist();
        assertThat(log).as(replay).containsAnyOf(FAULT, STARTED);
        return log.contains(FAULT);
    }
}
