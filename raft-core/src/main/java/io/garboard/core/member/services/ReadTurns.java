package io.garboard.core.member.services;

import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.Worker;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Repeats the reads that found the memory for responses taken by others. They run one at a time, or two could keep
 * failing each other. The wait is short, since a response holds that memory only until it is encoded. Thread-safe.
 */
final class ReadTurns {

    /** Smaller reads go first, so a large one may never fit. Its refusal lets the caller page or buffer it instead. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** @param refusal what the read gets if it has waited too long */
    private record Turn(
            long wantedBytes, Runnable read, ResponseCallback<?> callback, EtcdError refusal, long sinceNanos) {

        Turn refused() {
            return new Turn(0, () -> callback.fail(refusal), callback, refusal, sinceNanos);
        }
    }

    private final ResponseBudget.Pool pool;
    private final Worker worker;
    private final int waitingMax;
    private final LongSupplier nanoClock;
    private final Queue<Turn> waiting = new ArrayDeque<>();
    private boolean isReading;
    /** When the oldest read last got its turn. A queue that moves is only slow, so the patience counts from then. */
    private long movedNanos;

    /** Spares each release the lock while nothing waits. */
    private volatile boolean isAnyWaiting;

    ReadTurns(ResponseBudget.Pool pool, Worker worker, int waitingMax, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.movedNanos = nanoClock.getAsLong();
        this.pool = pool;
        this.worker = worker;
        this.waitingMax = waitingMax;
        pool.afterEachRelease(this::advance);
    }

    /** Runs the read once the pool has the bytes. Fails the callback if too many wait, or the worker is closed. */
    void await(long wantedBytes, Runnable read, ResponseCallback<?> callback, EtcdError refusal) {
        if (add(new Turn(wantedBytes, read, callback, refusal, nanoClock.getAsLong()))) {
            advance();
        } else {
            refuse(callback);
        }
    }

    private synchronized boolean add(Turn turn) {
        isAnyWaiting = true;
        return !worker.isClosed() && waiting.size() < waitingMax && waiting.add(turn);
    }

    private void advance() {
        while (isAnyWaiting) {
            Turn turn = begin();
            if (turn == null) {
                return;
            }
            try {
                worker.execute(() -> {
                    turn.callback.runOrFail(turn.read);
                    end();
                    advance();
                });
                return;
            } catch (RejectedExecutionException _) {
                refuse(turn.callback);
                end();
            }
        }
    }

    /** Takes the oldest read that fits now, so that a large one does not hold up the others. */
    private synchronized @Nullable Turn begin() {
        isAnyWaiting = !waiting.isEmpty();
        for (Iterator<Turn> turns = waiting.iterator(); !isReading && turns.hasNext(); ) {
            Turn turn = turns.next();
            boolean fits = pool.isWorthTrying(turn.wantedBytes);
            long now = nanoClock.getAsLong();
            if (fits || Math.min(now - turn.sinceNanos, now - movedNanos) >= PATIENCE_NANOS) {
                if (fits && turn.equals(waiting.peek())) {
                    movedNanos = now;
                }
                turns.remove();
                isReading = true;
                return fits ? turn : turn.refused();
            }
        }
        return null;
    }

    private synchronized void end() {
        isReading = false;
    }

    private void refuse(ResponseCallback<?> callback) {
        callback.fail(worker.isClosed() ? EtcdError.STOPPED : EtcdError.TOO_MANY_REQUESTS);
    }

    /** Fails the reads that still wait. Call after the worker is closed. */
    void close() {
        List<Turn> left;
        synchronized (this) {
            left = List.copyOf(waiting);
            waiting.clear();
        }
        left.forEach(turn -> refuse(turn.callback));
    }
}
