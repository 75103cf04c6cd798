package io.garboard.core.mvcc;

import java.util.SplittableRandom;
import java.util.stream.LongStream;

/** Runs a check for several seeds; a failure names the command that replays its seed. */
public final class Seeds {

    /** A check that draws everything it needs from {@code random}. */
    @FunctionalInterface
    public interface Check {
        void run(SplittableRandom random) throws Exception;
    }

    private Seeds() {}

    /** Runs for seeds 1 to {@code count} (a tenth without {@code -Dthorough}), or for the one given with {@code -Dseed=N}. */
    public static void forEach(int count, String test, Check check) {
        String chosen = System.getProperty("seed");
        int last = Boolean.getBoolean("thorough") ? count : (count + 9) / 10;
        LongStream seeds = chosen == null ? LongStream.rangeClosed(1, last) : LongStream.of(Long.parseLong(chosen));
        seeds.forEach(seed -> {
            try {
                check.run(new SplittableRandom(seed));
            } catch (Exception | AssertionError e) {
                throw new AssertionError(
                        "seed " + seed + " failed; replay: mvn -pl raft-core -am test -Dtest=" + test
                                + " -Dsurefire.failIfNoSpecifiedTests=false -Dseed=" + seed,
                        e);
            }
        });
    }
}
