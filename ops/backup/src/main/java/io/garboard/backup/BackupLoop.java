package io.garboard.backup;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A thread that does one thing again and again. What fails is said once, and tried again ever more slowly. */
final class BackupLoop implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BackupLoop.class);

    private static final long PAUSE_MILLIS = 500;
    private static final long TROUBLE_PAUSE_MILLIS = 2_000;
    private static final long TROUBLE_PAUSE_MAX_MILLIS = 60_000;
    private static final long CLOSE_MILLIS = 10_000;

    /** Does what is due. */
    @FunctionalInterface
    interface Step {

        void run() throws IOException, InterruptedException;
    }

    private final String name;
    private final Step step;
    private final Thread thread;
    private volatile boolean closed;
    private volatile long failures;

    /** A loop, not started yet, at the lowest priority; {@code name}: what it does, for logs. */
    @SuppressWarnings("ThreadPriorityCheck") // nothing relies on it
    BackupLoop(String name, Step step) {
        this.name = name;
        this.step = step;
        this.thread = new Thread(this::run, "backup-" + name);
        thread.setDaemon(true);
        thread.setPriority(Thread.MIN_PRIORITY);
    }

    void start() {
        thread.start();
    }

    /** How often it failed. Any thread. */
    long failures() {
        return failures;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
    private void run() {
        String lastTrouble = "";
        long troublePauseMillis = TROUBLE_PAUSE_MILLIS;
        try {
            while (!closed) {
                long pauseMillis = PAUSE_MILLIS;
                try {
                    step.run();
                    lastTrouble = "";
                    troublePauseMillis = TROUBLE_PAUSE_MILLIS;
                } catch (IOException | RuntimeException e) {
                    if (closed) {
                        return;
                    }
                    failures++;
                    if (!e.toString().equals(lastTrouble)) {
                        LOG.error("backup: {} failed, retrying: {}", name, e.toString());
                    }
                    lastTrouble = e.toString();
                    pauseMillis = troublePauseMillis;
                    troublePauseMillis = Math.min(2 * troublePauseMillis, TROUBLE_PAUSE_MAX_MILLIS);
                }
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Interrupts what it does, and waits for its end, but not for ever: a store may hang. */
    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        try {
            thread.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
