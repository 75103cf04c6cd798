package io.garboard.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ManagedSimulationTest {

    @Test
    void everySeedEndsInOneClusterWithEveryWrite() {
        ManagedSeeds seeds = ManagedSeeds.selfManaged();
        boolean thorough = Boolean.getBoolean("thorough");
        assertThat(seeds.run(1, thorough ? 70 : 4, false)).isEmpty();
        if (!thorough) {
            return;
        }
        assertThat(seeds.counts)
                .containsKeys(
                        "foundings",
                        "joins after setting data aside",
                        "automatic restores",
                        "restores by setting",
                        "continuations",
                        "mistaken continuations",
                        "impossible restores",
                        "storage outages",
                        "rebuilds",
                        "growths",
                        "shrinks",
                        "crashes in startup",
                        "waits: backup_store",
                        "waits: no_quorum");
    }

    @Test
    void aSeedRunsTheSameTwice() {
        Seeds.quiet();
        assertThat(hashOf(7)).isEqualTo(hashOf(7));
    }

    private static long hashOf(long seed) {
        ManagedSimulation simulation = new ManagedSimulation(seed, null);
        simulation.run();
        return simulation.trace.hash();
    }
}
