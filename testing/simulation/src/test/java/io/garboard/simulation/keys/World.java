package io.garboard.simulation.keys;

import io.garboard.encryption.member.EncryptionClock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Virtual time, the seed's choices and the trace. Code that sleeps lets all other work go on meanwhile. */
final class World implements EncryptionClock {

    /** The promises of docs/encryption.md. */
    enum Promise {
        NO_LOCKOUT,
        WARNING_AND_RESCUE,
        NO_CIPHERTEXT,
        NO_PLAINTEXT,
        PROGRESS
    }

    private record Event(long millis, long number, Runnable task) {}

    final SplittableRandom random;
    final List<String> trace = new ArrayList<>();
    final Set<String> seen = new TreeSet<>();
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::millis).thenComparingLong(Event::number));
    private long millis;
    private long scheduled;
    private AssertionError violation;

    World(long seed) {
        random = new SplittableRandom(seed);
    }

    long millis() {
        return millis;
    }

    @Override
    public long nanoTime() {
        return millis * 1_000_000;
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(1_000_000 + millis);
    }

    @Override
    public void sleep(long pauseMillis) {
        long end = millis + pauseMillis;
        while (violation == null && !events.isEmpty() && events.peek().millis <= end) {
            Event next = events.remove();
            millis = Math.max(millis, next.millis);
            next.task.run();
        }
        if (violation != null) {
            throw violation;
        }
        millis = Math.max(millis, end);
    }

    void after(long delayMillis, Runnable task) {
        events.add(new Event(millis + delayMillis, scheduled++, task));
    }

    void every(long intervalMillis, Runnable task) {
        after(intervalMillis, () -> {
            task.run();
            every(intervalMillis, task);
        });
    }

    void await(Promise promise, int seconds, String what, BooleanSupplier condition) {
        for (int i = 0; i < seconds && !condition.getAsBoolean(); i++) {
            sleep(1_000);
        }
        require(promise, condition.getAsBoolean(), () -> "not within " + seconds + " s: " + what);
        sleep(0);
    }

    /** Ends the run at the next sleep. Throwing here could be swallowed by the code under test. */
    void require(Promise promise, boolean holds, Supplier<String> otherwise) {
        if (!holds && violation == null) {
            violation = new AssertionError(promise + ": " + otherwise.get());
            log(violation.getMessage());
        }
    }

    void log(String line) {
        trace.add(millis + " " + line);
    }

    /** Logs something that enough seeds must reach. */
    void count(String what) {
        seen.add(what);
        log(what);
    }

    boolean oneIn(int chances) {
        return random.nextInt(chances) == 0;
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
