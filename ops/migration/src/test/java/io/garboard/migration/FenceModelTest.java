package io.garboard.migration;

import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Injects each fault before and after every request of a switch. Proxies only ever use the cluster in use, no acknowledged write
 * is lost, and the operator can always complete or cancel the switch. {@code -Dseeds=N} runs more seeds.
 */
final class FenceModelTest {

    static LongStream seeds() {
        Long only = Long.getLong("seed");
        return only == null
                ? LongStream.rangeClosed(1, Long.getLong("seeds", Boolean.getBoolean("thorough") ? 10 : 1))
                : LongStream.of(only);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void oneClusterIsInUseWhateverStepFails(long seed) {
        for (SwitchSimulation.Fault fault : SwitchSimulation.Fault.values()) {
            int step = 1;
            try {
                while (new SwitchSimulation(seed, fault, step).run()) {
                    step++;
                }
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError(
                        fault + " at step " + step + "; replay: mvn -pl :migration -am test"
                                + " -Dtest=FenceModelTest -Dsurefire.failIfNoSpecifiedTests=false -Dseed=" + seed,
                        e);
            }
        }
    }
}
