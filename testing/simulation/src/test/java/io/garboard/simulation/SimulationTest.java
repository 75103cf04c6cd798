package io.garboard.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SimulationTest {

    private static final int SEEDS = Boolean.getBoolean("thorough") ? 60 : 6;

    @Test
    void aMemberHaltsIfItsDiskFailsWhileItStops() {
        assertThat(Seeds.run(4424, 1, 0, 1, false, new Tally())).isEmpty();
    }

    @Test
    void invariantsHoldForEverySeed() {
        Tally tally = new Tally();
        assertThat(Seeds.run(Long.getLong("seed", 1), Integer.getInteger("seeds", SEEDS), 0, 2, false, tally))
                .isEmpty();
        if (Long.getLong("seed") == null && Boolean.getBoolean("thorough")) {
            assertThat(tally.of("runs with snapshots")).as("%s", tally).isGreaterThanOrEqualTo(SEEDS / 8);
            int broken = tally.of("snapshots cut off") + tally.of("snapshots whose sender or receiver died");
            assertThat(broken).as("%s", tally).isPositive();
            assertThat(tally.of("installs carried through at start"))
                    .as("%s", tally)
                    .isPositive();
        }
    }
}
