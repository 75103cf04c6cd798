package io.garboard.conformance.differential;

import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Garboard answers as etcd does; each backend has seeds of its own. {@code -Dseeds=N} runs N on each, {@code -Dseed=N}
 * replays one, {@code -Doperations=N} sets the length, {@code -Dsut=…} chooses the servers.
 */
@Tag("conformance")
class DifferentialTest {
    private static final int DEFAULT_SEEDS = 1;
    private static final int DEFAULT_OPERATIONS = 4_000;

    static Stream<Arguments> runs() {
        List<ServerKind> kinds = ServerKind.underTest().toList();
        Long seed = Long.getLong("seed");
        if (seed != null) {
            return kinds.stream().map(kind -> Arguments.of(seed, kind));
        }
        return LongStream.range(0, (long) kinds.size() * Integer.getInteger("seeds", DEFAULT_SEEDS))
                .mapToObj(number -> Arguments.of(number + 1, kinds.get((int) (number % kinds.size()))));
    }

    @ParameterizedTest(name = "seed {0} on {1}")
    @MethodSource("runs")
    void answersAsEtcdDoes(long seed, ServerKind kind) throws Exception {
        compare(seed, kind, Integer.getInteger("operations", DEFAULT_OPERATIONS));
    }

    @Test
    void answersAsEtcdDoesThroughAProxy() throws Exception {
        compare(Long.getLong("seed", 4), ServerKind.PROXY, Integer.getInteger("operations", 2_000));
    }

    @Test
    void answersAsEtcdDoesWithALargeStore() throws Exception {
        Insist.onScene(() -> {
            try (DifferentialRun run = new DifferentialRun(Long.getLong("seed", 5), ServerKind.firstUnderTest())) {
                run.fillLarge();
                run.run(Integer.getInteger("operations", 150));
            }
        });
    }

    /** All but the keys that are no text, which no configuration can name. */
    @Test
    void answersAsEtcdDoesWithValuesEncrypted(@TempDir Path directory) throws Exception {
        long seed = Long.getLong("seed", 3);
        EncryptionFiles files = new EncryptionFiles(directory);
        files.configure(List.of("a", "b", "registry", "z"));
        compare(seed, ServerKind.firstUnderTest(), Integer.getInteger("operations", 3_000), files.flag());
    }

    private static void compare(long seed, ServerKind kind, int operations, String... flags) throws Exception {
        Insist.onScene(() -> {
            try (DifferentialRun run = new DifferentialRun(seed, kind, flags)) {
                run.run(operations);
            }
        });
    }
}
