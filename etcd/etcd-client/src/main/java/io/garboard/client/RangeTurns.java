package io.garboard.client;

import io.garboard.core.service.Caller;
import io.garboard.core.task.FairQueue;
import java.util.concurrent.Executor;

/** Bounds the lists that the upstream sends at a time, as the read threads do in a member. Callers take turns. Any thread. */
final class RangeTurns {
    private final FairQueue<Caller, Runnable> waiting = new FairQueue<>(1_024, 16_384);
    private int free;

    RangeTurns(int count) {
        this.free = count;
    }

    /** Runs the task, now or on its executor. It must end with {@link #release}. Returns false if too many wait. */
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
