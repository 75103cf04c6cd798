package io.garboard.proxy.grpc;

import org.junit.jupiter.api.Test;

final class GrpcStreamsTest {

    private static final int SEEDS = Integer.getInteger("seeds", Boolean.getBoolean("thorough") ? 2_000 : 200);

    /** Runs all seeds, or {@code -Dseed} alone. */
    @Test
    void eachCallOfAConnectionIsServedAsIfItWereTheOnlyOne() {
        for (long seed = Long.getLong("seed", 1); seed <= Long.getLong("seed", SEEDS); seed++) {
            try {
                new RandomConnection(seed).run();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("-Dseed=" + seed, e);
            }
        }
    }
}
