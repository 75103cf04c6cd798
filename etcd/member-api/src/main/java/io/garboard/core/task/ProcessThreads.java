package io.garboard.core.task;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Creates the daemon threads of a member or a proxy, all under the {@link Supervisor}'s rule. Code that the simulation runs gets
 * them through {@link MemberThreads}. Thread-safe.
 */
public final class ProcessThreads {

    /** Its tasks must not block. */
    static final ScheduledExecutorService TIMER = timer("task-timer");

    private static final Worker SHARED = pool("shared", Integer.MAX_VALUE);

    /** Apart from the shared pool, so that a blocked poller holds up no health probe during a thread shortage. */
    private static final Worker DELAYED = pool("delayed", Integer.MAX_VALUE);

    private ProcessThreads() {}

    /** Starts the threads of this class, and the JDK's for the timeouts of futures, before a shortage can prevent it. */
    static void prestart() {
        retryStart(
                "timeouts",
                () -> new CompletableFuture<>().orTimeout(1, TimeUnit.DAYS).cancel(false));
    }

    /** For tasks that may block, such as DNS lookups. It grows while they do, so callers must bound their number. */
    public static Executor shared() {
        return SHARED;
    }

    /** Runs each task after a delay. */
    public static Executor delayed(long delay, TimeUnit unit) {
        return task -> DELAYED.executeAfter(unit.toNanos(delay), task);
    }

    /** A pool with an unbounded queue. The caller closes it. */
    public static Worker pool(String name, int threadsMax) {
        return new OnDemandPool(
                name, threadsMax, Integer.MAX_VALUE, factory(name, Thread.NORM_PRIORITY), new StallDetector(name));
    }

    /** A scheduler with one thread, which the caller shuts down. Blocks during a thread shortage. */
    public static ScheduledExecutorService timer(String name) {
        Timer timer = new Timer(name);
        timer.setRemoveOnCancelPolicy(true);
        retryStart(name, timer::prestartCoreThread);
        return timer;
    }

    /** Runs a task on a new thread. Blocks during a thread shortage. */
    public static Thread start(String name, Runnable task) {
        Thread[] thread = new Thread[1];
        retryStart(name, () -> {
            thread[0] = factory(name, Thread.NORM_PRIORITY).newThread(task);
            thread[0].start();
        });
        return thread[0];
    }

    /** Repeats an action that starts a thread until the system has one. */
    public static void retryStart(String name, Runnable start) {
        while (!tryStart(start)) {
            Supervisor.pauseForThread(name);
        }
    }

    /** Returns false if the action could not start its thread. */
    static boolean tryStart(Runnable start) {
        try {
            start.run();
            return true;
        } catch (OutOfMemoryError e) {
            if (!Supervisor.isThreadShortage(e)) {
                throw e;
            }
            return false;
        }
    }

    /** Sets the priority, which a new thread would otherwise inherit. */
    @SuppressWarnings("ThreadPriorityCheck") // nothing relies on it
    static ThreadFactory factory(String name, int priority) {
        return task -> {
            Runnable body = () -> {
                Supervisor.setEssential(true);
                task.run();
            };
            Thread thread = new Thread(Supervisor.supervised(name, body), name);
            thread.setDaemon(true);
            thread.setPriority(priority);
            return thread;
        };
    }

    /** The JDK's scheduler hides a task's failure in its future, and never repeats that task. */
    private static final class Timer extends ScheduledThreadPoolExecutor {
        private final String name;

        Timer(String name) {
            super(1, factory(name, Thread.NORM_PRIORITY));
            this.name = name;
        }

        @Override
        protected void afterExecute(Runnable task, @Nullable Throwable unused) {
            if (task instanceof Future<?> result && result.isDone() && !result.isCancelled() && !isShutdown()) {
                try {
                    result.get();
                } catch (ExecutionException e) {
                    Supervisor.failed(name, e.getCause() == null ? e : e.getCause());
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }
}
