package io.garboard.conformance.harness;

import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Polls a condition until it holds or a deadline passes. What a server cannot answer now is a condition that does not hold
 * yet.
 */
public final class Await {
    private static final long PAUSE_NANOS_MIN = Duration.ofMillis(5).toNanos();
    private static final long PAUSE_NANOS_MAX = Duration.ofMillis(500).toNanos();

    private Await() {}

    /**
     * Returns once the condition holds; an AssertionError with the description ends the wait at the deadline. It pauses for a
     * twentieth of the time waited so far, since each poll takes CPU from the server that is awaited.
     */
    public static void until(Duration timeout, Supplier<String> description, Callable<Boolean> condition) {
        poll(timeout, PAUSE_NANOS_MAX, description, condition);
    }

    /** The same without backoff: for a state that passes quickly, or a condition that also generates the load. */
    public static void eagerly(Duration timeout, Supplier<String> description, Callable<Boolean> condition) {
        poll(timeout, PAUSE_NANOS_MIN, description, condition);
    }

    private static void poll(
            Duration timeout, long pauseNanosMax, Supplier<String> description, Callable<Boolean> condition) {
        long startNanos = System.nanoTime();
        while (!holds(condition)) {
            long waitedNanos = System.nanoTime() - startNanos;
            if (waitedNanos > timeout.toNanos()) {
                throw new AssertionError("not within " + timeout + ": " + description.get());
            }
            LockSupport.parkNanos(Math.max(PAUSE_NANOS_MIN, Math.min(waitedNanos / 20, pauseNanosMax)));
        }
    }

    private static boolean holds(Callable<Boolean> condition) {
        try {
            return condition.call();
        } catch (StatusRuntimeException e) {
            if (Insist.isPassing(e)) {
                return false;
            }
            throw new IllegalStateException(e);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
