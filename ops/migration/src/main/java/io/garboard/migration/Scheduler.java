package io.garboard.migration;

import io.garboard.migration.RevisionStream.Change;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The clock and the background thread of a migration, so that a test can run one in simulated time. */
interface Scheduler {

    Scheduler SYSTEM = new Scheduler() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void sleep(long nanos) throws InterruptedException {
            TimeUnit.NANOSECONDS.sleep(nanos);
        }

        @Override
        public @Nullable Change poll(RevisionStream changes, long timeoutMillis)
                throws IOException, InterruptedException {
            return changes.next(timeoutMillis);
        }

        @Override
        public void start(Thread background) {
            background.start();
        }
    };

    long nanoTime();

    void sleep(long nanos) throws InterruptedException;

    @Nullable
    Change poll(RevisionStream changes, long timeoutMillis) throws IOException, InterruptedException;

    void start(Thread background);
}
