package io.garboard.server.launch;

import io.garboard.core.task.ProcessThreads;
import io.garboard.core.task.Supervisor;
import io.garboard.server.launch.ServerAssembly.RunningServer;
import io.garboard.server.logging.LoggingSetup;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drains on SIGTERM or SIGINT and ends the process with exit code 0; drains and ends it with another when the member was
 * removed from its cluster.
 *
 * <p>It is a shutdown hook that halts the JVM itself, since the JVM would end with 143 after a signal. A second signal is
 * not seen by a JVM that is shutting down, so the drain is bounded: after {@value #DRAIN_SECONDS_MAX} s the process ends
 * all the same, with exit code 1. What was acknowledged is in the log by then in any case.
 */
final class Shutdown {

    private static final int DRAIN_SECONDS_MAX = 20;
    private static final Logger log = LoggerFactory.getLogger(Shutdown.class);

    private final CountDownLatch never = new CountDownLatch(1);
    private @Nullable RunningServer server;
    private @Nullable DataDirectory data;
    private boolean disarmed;
    private volatile int exitCode = ExitCode.OK;

    /** Registers the hook with the JVM. */
    void install() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::onSignal, "shutdown"));
    }

    /** @param directory to be given up; null for none */
    synchronized void running(RunningServer started, @Nullable DataDirectory directory) {
        server = started;
        data = directory;
    }

    /** The start failed: the process ends with the exit code that main gives. */
    synchronized void disarm() {
        disarmed = true;
        Supervisor.uninstall();
    }

    /** The member does not belong to its cluster any more. Any thread; returns at once. */
    void removed(String reason) {
        log.error("stopping: {}. To rejoin, add the member again and start it with an empty data directory", reason);
        exit(ExitCode.REMOVED);
    }

    /** A self-managed member needs its supervisor to start it again. Any thread; returns at once. */
    void restart(String reason) {
        log.warn("stopping, to be restarted: {}", reason);
        exit(ExitCode.RESTART);
    }

    private void exit(int code) {
        exitCode = code;
        // The hook does the rest; the thread that calls this is one that the hook waits for.
        ProcessThreads.shared().execute(() -> Runtime.getRuntime().exit(code));
    }

    /** Holds the main thread until the process ends. */
    void awaitEnd() throws InterruptedException {
        never.await();
    }

    private void onSignal() {
        RunningServer running;
        synchronized (this) {
            if (disarmed) {
                return;
            }
            running = server;
        }
        if (exitCode == ExitCode.OK) {
            log.info("signal received, draining");
        }
        CountDownLatch done = new CountDownLatch(1);
        boolean drained = false;
        try {
            if (running != null) {
                running.prepareToStop();
            }
            Supervisor.uninstall();
            ProcessThreads.shared().execute(() -> {
                try {
                    drain();
                } finally {
                    done.countDown();
                }
            });
            drained = done.await(DRAIN_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(drained ? exitCode : ExitCode.START_FAILED);
    }

    /** Stops the server and gives up the data directory. */
    synchronized void drain() {
        long startedNanos = System.nanoTime();
        if (server != null) {
            server.close();
        }
        if (data != null) {
            data.close();
        }
        log.atInfo()
                .addKeyValue("took-ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos))
                .log("stopped");
        LoggingSetup.stop();
    }
}
