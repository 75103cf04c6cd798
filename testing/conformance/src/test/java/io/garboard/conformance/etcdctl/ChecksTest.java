package io.garboard.conformance.etcdctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** etcdctl's own checks run to their end with their small loads; that of throughput takes a minute. On one backend. */
@Tag("conformance")
class ChecksTest {
    private static final long TIMEOUT_SECONDS = 600;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @Test
    void throughputAndLatency() throws Exception {
        // Throughput and latency are the machine's affair as much as the server's. What is judged is that the check
        // comes
        // to a verdict on each, and that no request failed.
        Insist.onScene(() -> assertThat(check("perf"))
                .contains(": Throughput ")
                .contains("lowest request took")
                .contains("Stddev ")
                .doesNotContain("too many errors"));
    }

    /** It reads the server's memory from its metrics, and deletes what it has put. */
    @Test
    void memory() throws Exception {
        Insist.onScene(() -> assertThat(check("datascale")).contains("PASS: Approximate system memory used : "));
    }

    private String check(String what) throws Exception {
        Path out = directory.resolve(what);
        try (ServerProcess server = ServerProcess.launch(ServerKind.firstUnderTest())) {
            Process check = new Etcdctl(server.endpoint()).start(out, "check", what);
            try {
                assertThat(check.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
            } finally {
                check.destroyForcibly();
            }
            return Insist.unlessTimedOut(Files.readString(out));
        }
    }
}
