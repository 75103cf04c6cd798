package io.garboard.tck.storage;

import java.util.SplittableRandom;

/**
 * Runs a randomized rule with several seeds. {@code -Dseed=N} replays a single seed.
 *
 * @param testClass the backend's test class, named in the command that replays a failure
 */
record Seeds(Class<?> testClass) {

    /** A test body that takes its randomness from its seed alone. */
    interface Body {
        void run(long seed) throws Exception;
    }

    /** Runs {@code body} with seeds 1 to {@code count}, or with the one that {@code -Dseed} names. */
    void each(int count, Body body) {
        Long only = Long.getLong("seed");
        if (only != null) {
            run(only, body);
            return;
        }
        for (long seed = 1; seed <= count; seed++) {
            run(seed, body);
        }
    }

    private void run(long seed, Body body) {
        try {
            body.run(seed);
        } catch (Exception | AssertionError e) {
            throw new AssertionError("seed " + seed + " failed: " + e.getMessage() + "\nreplay: " + command(seed), e);
        }
    }

    private String command(long seed) {
        return "mvn test -Dtest=" + testClass.getSimpleName() + " -Dsurefire.failIfNoSpecifiedTests=false -Dseed="
                + seed;
    }

    static byte[] bytes(SplittableRandom random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }
}
