package io.garboard.core.member.services;

import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.mvcc.Result;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.service.Caller;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.storage.UncheckedBackendFailure;
import io.garboard.core.task.FairQueue;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Supervisor;
import io.garboard.core.task.Worker;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs short reads inline unless they tend to wait for the disk, and long ones on a pool that serves callers
 * round-robin. A full queue rejects a read with {@code too many requests}. A client with too many unsent responses
 * waits until there is {@link io.garboard.core.service.ResponseRoom room}. A read that other responses leave no memory
 * waits for its {@linkplain ReadTurns turn}. Thread-safe.
 */
final class ReadThreads implements AutoCloseable {

    /** A read that builds its response within a memory budget. */
    interface Read<T> {
        Result<T> execute(ResponseBudget budget) throws StorageException;
    }

    /** A queued read: either it runs or its callback is failed, never both. */
    private record Waiting(Runnable run, ResponseCallback<?> callback) {}

    private static final Logger LOG = LoggerFactory.getLogger(ReadThreads.class);

    private static final int QUEUED_MAX = 16_384;
    private static final int QUEUED_PER_CALLER_MAX = 1_024;
    private static final long CLOSE_MILLIS = 5_000;
    private static final int SHORT_THREADS = 8;

    /** A short read that takes this long has probably waited for the disk. */
    private static final long SLOW_NANOS = 250_000;

    private static final int SLOW_SHARE_MAX = 64;

    /** Invariant: has one {@link #runNext} task for each queued read. */
    private final Worker worker;

    private final FairQueue<Caller, Waiting> queue = new FairQueue<>(QUEUED_PER_CALLER_MAX, QUEUED_MAX);
    private final ResponseBudget.Pool budgets;
    private final ReadTurns turns;
    private final FaultHandler faults;
    private final LongSupplier nanoClock;
    private final Worker shortReads;

    /** A moving average of the fraction of short reads that were slow, in 1024ths. Racing updates may be lost. */
    private volatile int slowShare;

    ReadThreads(
            MemberThreads threads,
            int count,
            ResponseBudget.Pool budgets,
            LongSupplier nanoClock,
            FaultHandler faults) {
        this.nanoClock = nanoClock;
        this.shortReads = threads.worker("short-read", SHORT_THREADS, QUEUED_MAX);
        this.worker = threads.worker("read", count, QUEUED_MAX);
        this.budgets = budgets;
        this.turns = new ReadTurns(budgets, worker, QUEUED_MAX, nanoClock);
        this.faults = faults;
    }

    /**
     * Runs a read once there is room for its response, unless the request is cancelled first.
     *
     * @param isLong whether the read would block an event loop, or the Raft or apply loop, for too long
     */
    <T> void read(RequestContext context, boolean isLong, Read<T> read, ResponseCallback<T> callback) {
        if (isLong) {
            execute(context.caller(), callback, () -> readNow(context, true, read, callback));
        } else if (context.isInternal()) {
            callback.runOrFail(() -> readNow(context, false, read, callback));
        } else if (slowShare <= SLOW_SHARE_MAX) {
            // Switch to the caller's thread, since a read index completes on the apply loop.
            callback.execute(() -> readNow(context, false, read, callback));
        } else {
            try {
                shortReads.execute(() -> callback.runOrFail(() -> readNow(context, false, read, callback)));
            } catch (RejectedExecutionException _) {
                callback.fail(shortReads.isClosed() ? EtcdError.STOPPED : EtcdError.TOO_MANY_REQUESTS);
            }
        }
    }

    private <T> Result<T> timed(Read<T> read, ResponseBudget budget) throws StorageException {
        long startNanos = nanoClock.getAsLong();
        Result<T> result = read.execute(budget);
        int before = slowShare;
        int after = before * 31 / 32 + (nanoClock.getAsLong() - startNanos > SLOW_NANOS ? 32 : 0);
        if (after != before) {
            slowShare = after;
        }
        return result;
    }

    /** Runs a read on the calling thread, unless it must wait for room on its connection, or for its turn. */
    <T> void readNow(RequestContext context, boolean isLong, Read<T> read, ResponseCallback<T> callback) {
        if (context.isEnded()) {
            callback.fail(EtcdError.REQUEST_CANCELED);
        } else if (context.room().isFree(isLong, () -> read(context, isLong, read, callback))) {
            readAndRespond(
                    isLong ? read : budget -> timed(read, budget),
                    callback,
                    () -> readNow(context, isLong, read, callback));
        }
    }

    /** Queues {@code task} for the pool, or fails {@code callback} if that is full or closed. */
    void execute(Caller caller, ResponseCallback<?> callback, Runnable task) {
        if (!queue.add(caller, new Waiting(task, callback))) {
            callback.fail(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        try {
            worker.execute(this::runNext);
        } catch (RejectedExecutionException _) {
            // The worker is closed or full, so it will run one read fewer than are queued. Fail the next one.
            Waiting next = queue.poll();
            if (next != null) {
                next.callback.fail(worker.isClosed() ? EtcdError.STOPPED : EtcdError.TOO_MANY_REQUESTS);
            }
        }
    }

    private void runNext() {
        Waiting next = queue.poll();
        if (next != null) {
            next.callback.runOrFail(next.run);
        }
    }

    /** Runs a read on the calling thread. If only other responses leave it no memory, runs {@code again} in its turn. */
    <T> void readAndRespond(Read<T> read, ResponseCallback<T> callback, Runnable again) {
        ResponseBudget budget = ResponseBudget.ofReader(budgets);
        try {
            Result<T> result = read.execute(budget);
            EtcdError error = result.error();
            if (error == null) {
                callback.succeed(result.value());
            } else if (budget.contendedBytes() > 0) {
                turns.await(budget.contendedBytes(), again, callback, error);
            } else {
                callback.fail(error);
            }
        } catch (StorageException e) {
            failed(e, callback);
        } catch (OutOfMemoryError e) {
            // The response's off-heap buffer ran out. Failing a read is safe, and frees that memory.
            LOG.warn("refused a read: {}; page the list, or raise the memory limit", e.getMessage());
            callback.fail(EtcdError.ANSWER_TOO_LARGE);
        } finally {
            Runnable release = budget.end();
            if (release != null) {
                // Queue the release behind the response, which holds the memory until it is encoded.
                callback.execute(release);
            }
        }
    }

    /** A transient error or an unchecked exception of the backend fails only the request. Any other failure halts the member. */
    void failed(StorageException failure, ResponseCallback<?> callback) {
        if (failure.kind() == Kind.TRANSIENT) {
            LOG.warn("the backend refused a read: {}", failure.getMessage());
            callback.fail(EtcdError.TOO_MANY_REQUESTS);
        } else if (failure.getCause() instanceof UncheckedBackendFailure unchecked) {
            Supervisor.logRequestFailure(unchecked.thrown());
            callback.fail(EtcdError.INTERNAL_ERROR);
        } else {
            callback.fail(EtcdError.STOPPED);
            faults.halt("the backend failed in a read: " + failure.getMessage(), failure);
        }
    }

    @Override
    public void close() {
        worker.close(CLOSE_MILLIS);
        shortReads.close(CLOSE_MILLIS);
        turns.close();
    }
}
