package io.garboard.core.task;

import io.garboard.core.task.Loop.Body;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Threads of the Java virtual machine, daemons all of them. A worker's are there only while it has something to do. */
final class SystemThreads implements MemberThreads {

    private static final Logger LOG = LoggerFactory.getLogger(SystemThreads.class);
    private static final long IDLE_SECONDS = 60;

    /** Two steps that ask for the same moment differ by less than this. */
    private static final long TIMER_SLACK_NANOS = 200_000;

    /** Hands tasks to their workers when their time has come; does nothing else. */
    private static final ScheduledThreadPoolExecutor TIMER = timer();

    private static final Executor POLLERS = unbounded(named("poller", Thread.NORM_PRIORITY));
    private static final Executor BACKGROUND_POLLERS = unbounded(named("background", Thread.MIN_PRIORITY));

    @Override
    public Worker worker(String name, int threads, int waitingMax) {
        ThreadFactory factory = named(name, Thread.NORM_PRIORITY);
        return new PoolWorker(
                name, threads == 1 ? single(waitingMax, factory) : new OnDemandPool(threads, waitingMax, factory));
    }

    @Override
    public Worker background(String name, int waitingMax) {
        return new PoolWorker(name, single(waitingMax, named(name, Thread.MIN_PRIORITY)));
    }

    static Poller poller(String name, Poller.Step step, boolean inBackground) {
        Poller poller = new PooledPoller(name, step, inBackground ? BACKGROUND_POLLERS : POLLERS, TIMER);
        poller.wake();
        return poller;
    }

    private static ScheduledThreadPoolExecutor timer() {
        var timer = new ScheduledThreadPoolExecutor(1, named("task-timer", Thread.NORM_PRIORITY));
        timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }

    private static Executor unbounded(ThreadFactory factory) {
        return new OnDemandPool(Integer.MAX_VALUE, 0, factory);
    }

    private static ThreadPoolExecutor single(int waitingMax, ThreadFactory factory) {
        var pool = new ThreadPoolExecutor(
                1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(waitingMax), factory);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** A new thread would have the priority of the one that makes it. */
    @SuppressWarnings("ThreadPriorityCheck") // nothing relies on it
    private static ThreadFactory named(String name, int priority) {
        return task -> {
            Thread thread = daemon(task, name);
            thread.setPriority(priority);
            return thread;
        };
    }

    @Override
    public Loop loop(String name, Loop.Body body) {
        return new ThreadLoop(name, body);
    }

    private static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** A worker on a pool of threads. */
    private static final class PoolWorker implements Worker {

        private final String name;
        private final ThreadPoolExecutor pool;

        PoolWorker(String name, ThreadPoolExecutor pool) {
            this.name = name;
            this.pool = pool;
        }

        @Override
        public void execute(Runnable task) {
            pool.execute(() -> run(task));
        }

        private void run(Runnable task) {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.error("a task of {} failed", name, e);
            }
        }

        @Override
        public void executeAfter(long delayNanos, Runnable task) {
            var unused = TIMER.schedule(() -> due(delayNanos, task), delayNanos, TimeUnit.NANOSECONDS);
        }

        private void due(long delayNanos, Runnable task) {
            try {
                execute(task);
            } catch (RejectedExecutionException e) {
                if (!isClosed()) {
                    executeAfter(Math.max(delayNanos, TimeUnit.MILLISECONDS.toNanos(1)), task);
                }
            }
        }

        @Override
        public boolean help() {
            return false;
        }

        @Override
        public boolean mayBeWaitedFor() {
            return true;
        }

        @Override
        public boolean isClosed() {
            return pool.isShutdown();
        }

        @Override
        public void close(long patienceMillis) {
            pool.shutdown();
            long startNanos = System.nanoTime();
            long leftNanos = TimeUnit.MILLISECONDS.toNanos(patienceMillis);
            boolean interrupted = false;
            while (leftNanos > 0 && !pool.isTerminated()) {
                try {
                    // Whether it ended is asked above.
                    var unused = pool.awaitTermination(leftNanos, TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
                leftNanos = TimeUnit.MILLISECONDS.toNanos(patienceMillis) - (System.nanoTime() - startNanos);
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** A loop on a thread of its own, which sleeps while there is nothing to do. */
    private static final class ThreadLoop implements Loop {

        private enum State {
            WORKING,
            /** It looks again for something to do before it sleeps. */
            WOKEN,
            ASLEEP
        }

        private final Body body;
        private final Thread thread;
        private final AtomicReference<State> state = new AtomicReference<>(State.WOKEN);
        private volatile boolean closing;

        /** Held during a step, and before the first and after the last. */
        private final Semaphore turn = new Semaphore(0);

        /** When the thread's last step ended, and how long it sleeps from then. Guarded by {@link #turn}. */
        private long sleptAtNanos;

        private long sleepNanos;

        ThreadLoop(String name, Body body) {
            this.body = body;
            this.thread = daemon(this::run, name);
        }

        @Override
        public void start() {
            thread.start();
        }

        @Override
        public void wake() {
            // Of the many who wake it while it works, only the first writes, and none makes a system call.
            if (state.get() != State.WOKEN && state.getAndSet(State.WOKEN) == State.ASLEEP) {
                LockSupport.unpark(thread);
            }
        }

        @Override
        public void runOrWake() {
            if (!turn.tryAcquire()) {
                wake();
                return;
            }
            boolean oversleeps = true;
            try {
                oversleeps = body.step() < sleepNanos - (System.nanoTime() - sleptAtNanos) - TIMER_SLACK_NANOS;
            } finally {
                turn.release();
                if (oversleeps) {
                    wake();
                }
            }
        }

        private void run() {
            while (true) {
                // First: a caller that finds it WOKEN relies on the step that follows.
                state.set(State.WORKING);
                boolean last = closing;
                long waitNanos = body.step();
                if (last) {
                    return;
                }
                sleptAtNanos = System.nanoTime();
                sleepNanos = waitNanos;
                turn.release();
                if (waitNanos > 0 && state.compareAndSet(State.WORKING, State.ASLEEP)) {
                    LockSupport.parkNanos(this, waitNanos);
                }
                turn.acquireUninterruptibly();
            }
        }

        @Override
        public void close() {
            closing = true;
            wake();
            boolean interrupted = false;
            while (thread.isAlive()) {
                try {
                    thread.join();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
