package io.garboard.health;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Reports a step that is retried every few seconds at most, and has failed each time for half a minute. Thread-safe. */
public final class FailingStep implements Check {

    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A step that has not failed for this long counts as working. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String step;
    private final LongSupplier nanoClock;

    // Guarded by this.
    private long firstNanos;
    private long lastNanos;
    private String error = "";

    /** @param step the subject of the sentence "… keeps failing" */
    public FailingStep(String step, LongSupplier nanoClock) {
        this.step = step;
        this.nanoClock = nanoClock;
    }

    /** Records a failure. Only its class is reported, since the message of an unexpected one may hold anything. */
    public synchronized void failed(Exception failure) {
        long now = nanoClock.getAsLong();
        if (!isFailing(now)) {
            firstNanos = now;
        }
        lastNanos = now;
        error = failure.getClass().getName();
    }

    private boolean isFailing(long nowNanos) {
        return !error.isEmpty() && nowNanos - lastNanos < QUIET_NANOS;
    }

    @Override
    public synchronized void run(Consumer<Problem> found) {
        if (isFailing(nanoClock.getAsLong()) && lastNanos - firstNanos >= LASTING_NANOS) {
            found.accept(ProblemCode.LOOP_STALLED
                    .of(step + " keeps failing")
                    .about(step)
                    .withError(error)
                    .withNextStep("Read the error in the member's log, and check its disk and free space."));
        }
    }
}
