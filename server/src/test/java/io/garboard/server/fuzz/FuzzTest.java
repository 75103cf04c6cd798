package io.garboard.server.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs each fuzz target on seeded inputs, and with {@code -Dfuzz.seconds=N} also under Jazzer for that long. */
class FuzzTest {

    private static final int INPUTS = Integer.getInteger("operations", 150);

    private static final String SANITIZERS = "com.code_intelligence.jazzer.sanitizers.";

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void noInputHarmsTheMember(Target target) throws Exception {
        long seed = Long.getLong("seed", 1);
        SplittableRandom random = new SplittableRandom(seed);
        List<byte[]> inputs = new ArrayList<>();
        try (Campaign campaign = new Campaign(target, directory)) {
            for (int i = 0; i < INPUTS; i++) {
                byte[] input = new byte[random.nextInt(600)];
                random.nextBytes(input);
                inputs.add(input);
                campaign.run(input);
            }
            campaign.replay();
        } catch (Exception | AssertionError e) {
            throw new AssertionError(
                    "replay: mvn -pl :server -am test -Dtest=FuzzTest -Dsurefire.failIfNoSpecifiedTests=false -Dseed="
                            + seed,
                    e);
        }
        int seconds = Integer.getInteger("fuzz.seconds", 0);
        if (seconds > 0) {
            fuzz(target, inputs, seconds);
        }
    }

    /** Jazzer instruments its JVM and ends it, so it gets one of its own. Its corpus and findings stay in target/fuzz. */
    private void fuzz(Target target, List<byte[]> inputs, int seconds) throws Exception {
        Path kept = Files.createDirectories(Path.of("target/fuzz", target.name(), "corpus"))
                .getParent();
        for (int i = 0; i < inputs.size(); i++) {
            Files.write(kept.resolve("corpus/seeded-" + i), inputs.get(i));
        }
        Process jazzer = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx1g",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "com.code_intelligence.jazzer.Jazzer",
                        "--target_class=" + Campaign.class.getName(),
                        "--target_args=" + target + " " + directory,
                        "--instrumentation_includes=io.garboard.**:com.nimbusds.**",
                        "--instrumentation_excludes=io.garboard.etcd.**:io.garboard.core.peer.wire.**"
                                + ":io.garboard.console.wire.**:io.garboard.core.command.**:io.garboard.server.**",
                        // Coverage alone: hooks in every class make the start take minutes.
                        "--trace=cov",
                        "--custom_hook_includes=" + Draws.class.getName(),
                        // The first would report the connections on loopback, and the second fails in Netty's queues.
                        "--disabled_hooks=" + SANITIZERS + "ServerSideRequestForgery:" + SANITIZERS + "UnsafeSanitizer",
                        "--mutator_framework=false",
                        "-max_total_time=" + seconds,
                        "-max_len=4096",
                        "-rss_limit_mb=0",
                        "-print_final_stats=1",
                        "corpus")
                .directory(kept.toFile())
                .redirectErrorStream(true)
                .redirectOutput(kept.resolve("log").toFile())
                .start();
        System.out.println("fuzzing " + target + " for " + seconds + " s: " + kept.resolve("log"));
        assertThat(jazzer.waitFor())
                .as("see %s", kept.resolve("log").toAbsolutePath())
                .isZero();
    }
}
