package io.garboard.core.mvcc;

import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.function.ThrowingConsumer;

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
        int last = Boolean.getBoolean("thorough") ? count : (count + 9) / 10;
        run(test, last, seed -> check.run(new SplittableRandom(seed)));
    }

    /** Runs for seeds 1 to {@code count} ({@code -Dseeds=N} for more), or for the one given with {@code -Dseed=N}. */
    public static void forEach(Class<?> test, int count, LongConsumer body) {
        run(test.getSimpleName(), Integer.getInteger("seeds", count), body::accept);
    }

    private static void run(String test, int last, ThrowingConsumer<Long> body) {
        Long only = Long.getLong("seed");
        LongStream seeds = only == null ? LongStream.rangeClosed(1, last) : LongStream.of(only);
        seeds.forEach(seed -> {
            try {
                body.accept(seed);
            } catch (Throwable e) {
                throw new AssertionError(
                        "seed " + seed + " failed; replay: mvn -pl raft-core -am test -Dtest=" + test
                                + " -Dsurefire.failIfNoSpecifiedTests=false -Dseed=" + seed,
                        e);
            }
        });
    }
}
