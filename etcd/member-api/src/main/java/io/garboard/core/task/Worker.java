package io.garboard.core.task;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** A thread-safe executor. Until it is closed, a task's failure goes to {@link Supervisor#failed}. */
public interface Worker extends Executor {

    /**
     * Queues the task.
     *
     * @throws RejectedExecutionException if the queue is full or the worker is closed
     */
    @Override
    void execute(Runnable task);

    /** Queues the task after the delay, or drops it if the worker is closed by then. */
    void executeAfter(long delayNanos, Runnable task);

    /**
     * Runs the next queued task on the calling thread if the worker has no threads of its own, as in a simulation.
     * Returns whether a task ran.
     */
    boolean tryRunNext();

    /**
     * Whether the worker runs tasks on threads of its own. If not, waiting for a task would block forever: the caller
     * must call {@link #tryRunNext} instead, and continue even if the task is still unfinished.
     */
    boolean hasOwnThreads();

    boolean isClosed();

    /**
     * Rejects new tasks, and waits up to {@code timeoutMillis} for those already passed to {@link #execute}. An
     * interrupt does not end the wait.
     */
    void close(long timeoutMillis);
}
