package io.garboard.conformance.attack;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.BusyServers;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.DefragmentRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Attacks on a server with little memory and few files, and an honest client beside them. The build runs each for two
 * seconds and asserts nothing that depends on speed. This runs each for a minute, after some seconds at rest, on a server
 * of its own with what matters of the launcher's options, and prints a line of figures for each:
 *
 * <pre>{@code
 * mvn -Pconformance -pl :conformance -am verify -Dtest=AttackTest -Dsurefire.failIfNoSpecifiedTests=false \
 *     -Dattack.seconds=60 "-Dgarboard.jvm=-XX:+UseG1GC -Xms96m -XX:MaxNewSize=128m -XX:ParallelGCThreads=1"
 * }</pre>
 *
 * <p>{@code -Dattacks=pings,unread-lists} chooses some, {@code -Dgarboard.jar=FILE} takes another build, and {@code
 * -Dsut=etcd} attacks etcd.
 */
@Tag("conformance")
@ExtendWith(BusyServers.class)
class AttackTest {

    private static final int SECONDS = Integer.getInteger("attack.seconds", 0);
    private static final Duration REST = Duration.ofSeconds(Math.min(SECONDS, 15));
    private static final Duration TIME = Duration.ofSeconds(SECONDS == 0 ? 2 : SECONDS);

    /** Heap and direct buffers as they are limited, and the JVM itself: classes, compiled code, stacks, the collector. */
    private static final long MOST_BYTES = (long) (Victim.LIMITS.heapMiB() + Victim.LIMITS.directMiB() + 192) << 20;

    /** Of lines that are alike twenty, one of them with a stack trace; then a few each second. */
    private static final long MOST_LOG_BYTES = (12L + SECONDS) << 10;

    /** Segments of the log and files of the engine come and go. */
    private static final int OTHER_FILES = 16;

    private static final int CONNECTIONS_AFTERWARDS = 16;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** One for all short attacks that it gets over. */
    private static @Nullable Victim victim;

    /** The build leaves out what shows nothing but latency, or so much of it that a slow machine would fail. */
    private static final Set<Attack> MEASURED_ONLY = Set.of(Attack.BUSY_CORE, Attack.UNREAD_VALUES_EVERYWHERE);

    static Stream<Attack> attacks() {
        return Attack.chosen().filter(attack -> SECONDS > 0 || !MEASURED_ONLY.contains(attack));
    }

    @ParameterizedTest
    @MethodSource("attacks")
    void honestClientsAreServed(Attack attack) throws Exception {
        Victim attacked = victim();
        ServerProcess server = attacked.server();
        boolean isWell = false;
        try {
            long filesBefore = Usage.openFiles(server);
            AttackReport report = AttackRun.run(attacked, attack, REST, TIME);
            System.out.println(report);
            check(server, report);
            awaitFiles(server, filesBefore + OTHER_FILES);
            serve(attacked);
            if (server.kind() == ServerKind.GARBOARD_SQLITE) {
                assertNoReaderIsInUse(attacked);
            }
            isWell = true;
        } finally {
            if (!isWell || SECONDS > 0) {
                stop();
            }
        }
    }

    private static void check(ServerProcess server, AttackReport report) {
        assertThat(server.epitaph()).isEmpty();
        SoftAssertions softly = new SoftAssertions();
        softly.assertThat(report.errors())
                .as("%s: errors of honest clients", report.attack())
                .isEmpty();
        if (server.kind().isGarboard()) {
            softly.assertThat(report.mostBytes())
                    .as("%s: memory", report.attack())
                    .isLessThan(MOST_BYTES);
            softly.assertThat(report.logBytes())
                    .as("%s: bytes logged", report.attack())
                    .isLessThan(MOST_LOG_BYTES);
            softly.assertThat(server.log()
                            .lines()
                            .filter(line -> line.contains("OutOf"))
                            .findFirst())
                    .as("%s: memory that was not to be had", report.attack())
                    .isEmpty();
        }
        softly.assertAll();
    }

    private static void awaitFiles(ServerProcess server, long most) throws IOException {
        Await.until(PATIENCE, () -> "files and connections were not given back", () -> Usage.openFiles(server) <= most);
    }

    /** Its files do not tell a leaked reader from an idle one, but SQLite cannot defragment beside a leaked one. */
    private static void assertNoReaderIsInUse(Victim victim) {
        try (EtcdClient client = victim.connect()) {
            client.maintenance().defragment(DefragmentRequest.getDefaultInstance());
        }
    }

    /** On more connections than the server has threads for them: what one of them still has to do is not over. */
    private static void serve(Victim victim) {
        for (int i = 0; i < CONNECTIONS_AFTERWARDS; i++) {
            try (EtcdClient client = victim.connect()) {
                client.kv().put(Victim.put("afterwards", ByteString.EMPTY));
            }
        }
    }

    private static Victim victim() throws Exception {
        if (victim == null) {
            victim = Victim.start();
        }
        return victim;
    }

    @AfterAll
    static void stop() {
        if (victim != null) {
            victim.close();
            victim = null;
        }
    }
}
