package io.garboard.core.task;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A bounded pool that keeps only as many threads as work at once. A fixed pool gives tasks to all of its threads in turn, so that
 * none of them ever ends. Thread-safe.
 */
final class OnDemandPool extends ThreadPoolExecutor {

    private static final long IDLE_SECONDS = 10;

    private final int runningMax;
    private final int waitingMax;

    // Guarded by this.
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private int running;

    OnDemandPool(int runningMax, int waitingMax, ThreadFactory factory) {
        super(0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), factory);
        this.runningMax = runningMax;
        this.waitingMax = waitingMax;
    }

    @Override
    public synchronized void execute(Runnable task) {
        if (running < runningMax) {
            super.execute(() -> drain(task));
            running++;
        } else if (waiting.size() < waitingMax && !isShutdown()) {
            waiting.add(task);
        } else {
            throw new RejectedExecutionException("the pool is full or closed");
        }
    }

    private void drain(Runnable first) {
        for (Runnable task = first; task != null; task = next()) {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                // The waiting tasks need this thread.
                Thread thread = Thread.currentThread();
                thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
            }
            // An interrupt was meant for that task, and would close the next one's files.
            Thread.interrupted();
        }
    }

    private synchronized @Nullable Runnable next() {
        Runnable task = waiting.poll();
        if (task == null) {
            running--;
        }
        return task;
    }
}
