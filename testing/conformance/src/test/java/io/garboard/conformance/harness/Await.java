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
    private static final long PAUSE_NANOS_MAX = Duration.ofSeconds(1).toNanos();

    private Await() {}

    /**
     * Returns once the condition holds; an AssertionError with the description ends the wait at the deadline. It pauses for a
     * twentieth of the time waited so far, or three times as long as the last poll took, up to a second: each poll takes CPU
     * from the server that is awaited. So would background clients, which {@link LoadPace} slows down.
     */
    public static void until(Duration timeout, Supplier<String> description, Callable<Boolean> condition) {
        poll(timeout, true, description, condition);
    }

    /** The same at full speed: for a state that passes quickly, or a condition that needs or generates the load. */
    public static void eagerly(Duration timeout, Supplier<String> description, Callable<Boolean> condition) {
        poll(timeout, false, description, condition);
    }

    private static void poll(
            Duration timeout, boolean backsOff, Supplier<String> description, Callable<Boolean> condition) {
        long startNanos = System.nanoTime();
        long pauseNanosMax = backsOff ? PAUSE_NANOS_MAX : PAUSE_NANOS_MIN;
        boolean isLong = false;
        try {
            for (long polledNanos = startNanos; !holds(condition); polledNanos = System.nanoTime()) {
                long waitedNanos = System.nanoTime() - startNanos;
                if (waitedNanos > timeout.toNanos()) {
                    throw new AssertionError("not within " + timeout + ": " + description.get());
                }
                if (backsOff && !isLong && waitedNanos > LoadPace.LONG_WAIT.toNanos()) {
                    isLong = true;
                    LoadPace.longWaitBegan();
                }
                long pauseNanos = Math.max(waitedNanos / 20, 3 * (System.nanoTime() - polledNanos));
                LockSupport.parkNanos(Math.max(PAUSE_NANOS_MIN, Math.min(pauseNanos, pauseNanosMax)));
            }
        } finally {
            if (isLong) {
                LoadPace.longWaitEnded();
            }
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
