package io.garboard.core.member.services;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Caller;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.FairQueue;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Worker;
import java.util.concurrent.RejectedExecutionException;

/**
 * Hashes and checks passwords, at about 100 ms each by default, on one background thread that serves callers
 * round-robin. That bounds the rate of guesses. Failures cause no backoff, since legitimate clients may share an
 * attacker's address. Thread-safe.
 */
final class PasswordThread implements AutoCloseable {

    /** A queued password operation. Invariant: the worker gets one task for each queued operation. */
    private record Waiting(Runnable run, ResponseCallback<?> callback) {}

    private static final int QUEUED_MAX = 1_024;
    private static final int QUEUED_PER_CALLER_MAX = 64;

    private static final long CLOSE_MILLIS = 5_000;

    private final Worker worker;

    private final FairQueue<Caller, Waiting> queue = new FairQueue<>(QUEUED_PER_CALLER_MAX, QUEUED_MAX);

    PasswordThread(MemberThreads threads) {
        this.worker = threads.background("password", Integer.MAX_VALUE);
    }

    /** Queues {@code task}, or fails {@code callback} if the queue is full or closed. */
    void execute(Caller caller, ResponseCallback<?> callback, Runnable task) {
        if (!queue.add(caller, new Waiting(task, callback))) {
            callback.fail(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        try {
            worker.execute(this::runNext);
        } catch (RejectedExecutionException e) {
            Waiting next = queue.poll();
            if (next != null) {
                next.callback.fail(EtcdError.STOPPED);
            }
        }
    }

    private void runNext() {
        Waiting next = queue.poll();
        if (next != null) {
            next.callback.runOrFail(next.run);
        }
    }

    @Override
    public void close() {
        worker.close(CLOSE_MILLIS);
    }
}
