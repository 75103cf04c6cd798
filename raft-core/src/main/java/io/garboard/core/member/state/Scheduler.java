package io.garboard.core.member.state;

import io.garboard.core.task.Worker;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Runs a member's timed tasks one at a time, so none may block for long. Thread-safe. */
public final class Scheduler implements AutoCloseable {

    private static final long CLOSE_MILLIS = 5_000;

    private final Worker worker;
    private final LongSupplier nanoClock;

    public Scheduler(MemberEnvironment environment) {
        this.worker = environment.threads().worker("scheduler", 1, Integer.MAX_VALUE);
        this.nanoClock = environment.nanoClock();
    }

    public long nanoTime() {
        return nanoClock.getAsLong();
    }

    /** Runs a task once after the delay, unless the member is closed first. */
    public void after(long delayMillis, Runnable task) {
        worker.executeAfter(TimeUnit.MILLISECONDS.toNanos(delayMillis), task);
    }

    public void every(long periodMillis, Runnable task) {
        worker.executeAfter(TimeUnit.MILLISECONDS.toNanos(periodMillis), () -> {
            task.run();
            every(periodMillis, task);
        });
    }

    @Override
    public void close() {
        worker.close(CLOSE_MILLIS);
    }
}
