package io.garboard.server.encryption;

import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Clients of encrypting proxies read what was written or get an error, never ciphertext, and nothing is lost or encrypted twice:
 * see {@link KeyringSimulation}. {@code -Dseeds=N} runs more seeds.
 */
final class SharedKeyringModelTest {

    private final ch.qos.logback.classic.Logger log =
            (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("io.garboard");
    private final ch.qos.logback.classic.Level level = log.getLevel();

    @BeforeEach
    void silence() {
        log.setLevel(Long.getLong("seed") == null ? ch.qos.logback.classic.Level.OFF : level);
    }

    @AfterEach
    void restoreLogging() {
        log.setLevel(level);
    }

    @Test
    void aCrashAtEveryStep(@TempDir Path directory) throws Exception {
        try (MemberUnderTest upstream = MemberUnderTest.plain(directory)) {
            int step = Integer.getInteger("step", 1);
            while (run(upstream, Long.getLong("seed", 1), step) && Integer.getInteger("step") == null) {
                step += Boolean.getBoolean("thorough") ? 1 : 10;
            }
        }
    }

    @Test
    void everyKindOfDamageWithACrashAtARandomStep(@TempDir Path directory) throws Exception {
        try (MemberUnderTest upstream = MemberUnderTest.plain(directory)) {
            for (long seed = 1; seed <= Long.getLong("seeds", Boolean.getBoolean("thorough") ? 50 : 5); seed++) {
                run(upstream, seed, new SplittableRandom(-seed).nextInt(1, 150));
            }
        }
    }

    @Test
    void turnedOffWhileOnlyAnnounced(@TempDir Path directory) throws Exception {
        try (MemberUnderTest upstream = MemberUnderTest.plain(directory)) {
            new KeyringSimulation(upstream.inner(), 1, 0).runAnnouncedOnly();
        }
    }

    private static boolean run(MemberUnderTest upstream, long seed, int step) {
        try {
            return new KeyringSimulation(upstream.inner(), seed, step).run();
        } catch (Exception | AssertionError e) {
            throw new AssertionError(
                    "replay: mvn -pl server -am test -Dtest=SharedKeyringModelTest#aCrashAtEveryStep"
                            + " -Dsurefire.failIfNoSpecifiedTests=false -Dseed=" + seed + " -Dstep=" + step,
                    e);
        }
    }
}
