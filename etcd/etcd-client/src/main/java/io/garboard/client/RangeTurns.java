package io.garboard.client;

import io.garboard.core.service.Caller;
import io.garboard.core.task.FairQueue;
import java.util.concurrent.Executor;

/**
 * An asynchronous semaphore that limits concurrent range requests to the upstream, as the read pool does in a member.
 * Waiting callers are served round-robin. Thread-safe.
 */
final class RangeTurns {
    private final FairQueue<Caller, Runnable> waiting = new FairQueue<>(1_024, 16_384);
    private int free;

    RangeTurns(int count) {
        this.free = count;
    }

    /**
     * Runs the task now if a permit is free, or later on its executor. The task must lead to a call of
     * {@link #release}. Returns false if the queue is full.
     */
    boolean acquire(Caller caller, Executor executor, Runnable task) {
        synchronized (this) {
            if (free == 0) {
                return waiting.add(caller, () -> executor.execute(task));
            }
            free--;
        }
        task.run();
        return true;
    }

    void release() {
        Runnable next;
        synchronized (this) {
            next = waiting.poll();
            free += next == null ? 1 : 0;
        }
        if (next != null) {
            next.run();
        }
    }
}
