package io.garboard.migration;

import io.garboard.migration.RevisionStream.Change;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Time passes only by waiting. No thread renews leases: those of a {@link FakeEtcd} expire when the test says so. */
final class SimulatedScheduler implements Scheduler {

    private long nanos;

    @Override
    public long nanoTime() {
        return nanos;
    }

    @Override
    public void sleep(long duration) {
        nanos += Math.max(0, duration);
    }

    @Override
    public @Nullable Change poll(RevisionStream changes, long timeoutMillis) throws IOException, InterruptedException {
        Change change = changes.next(0);
        sleep(change == null ? TimeUnit.MILLISECONDS.toNanos(timeoutMillis) : 0);
        return change;
    }

    @Override
    public void start(Thread background) {}
}
