package io.garboard.core.apply;

import io.garboard.core.error.EtcdError;
import io.garboard.core.metrics.OperationObserver;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.spi.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Compactions whose rows are not all deleted yet. Deletes them in steps at intervals, also while batches keep the apply
 * loop busy: each step gives the engine rows to delete, and what comes behind them waits. A caller who wants to know that
 * the rows are gone waits until the last is deleted, and the deletions committed.
 *
 * <p>Confined to the apply loop.
 */
final class ScheduledCompactions {

    private static final long ENGINE_POLL_NANOS = 1_000_000;

    private record Waiter(long revision, PendingCommand command) {}

    private final MvccStore store;
    private final BufferedStorage storage;
    private final LongSupplier nanoClock;
    private final int stepRows;
    private final long intervalNanos;
    private final List<Waiter> waiters = new ArrayList<>();
    private final OperationObserver observer;
    private long nextStepNanos;
    private boolean started;
    private long startNanos;

    ScheduledCompactions(
            MvccStore store,
            BufferedStorage storage,
            LongSupplier nanoClock,
            ApplyConfig config,
            OperationObserver observer) {
        this.observer = observer;
        this.store = store;
        this.storage = storage;
        this.nanoClock = nanoClock;
        this.stepRows = config.compactionRows();
        this.intervalNanos = config.compactionIntervalNanos();
        this.nextStepNanos = nanoClock.getAsLong();
    }

    /** The command's caller waits until the rows before {@code revision} are gone. */
    void await(long revision, PendingCommand command) {
        waiters.add(new Waiter(revision, command));
    }

    /** Takes a step if one is due; returns when to look again, {@link Long#MAX_VALUE} if nothing is known to be there. */
    long stepIfDue() throws StorageException {
        long untilStepNanos = deleteIfDue();
        if (!waiters.isEmpty()) {
            answerWaiters(store.finishedCompactRevision());
        }
        return untilStepNanos;
    }

    private long deleteIfDue() throws StorageException {
        long untilStepNanos = nextStepNanos - nanoClock.getAsLong();
        if (untilStepNanos > 0) {
            return untilStepNanos;
        }
        if (!store.isCompacting()) {
            // A snapshot may have ended it.
            started = false;
            return Long.MAX_VALUE;
        }
        if (!storage.hasRoomForCompaction()) {
            return Math.max(intervalNanos, ENGINE_POLL_NANOS);
        }
        boolean more = timedStep();
        if (more) {
            // The WAL's fsyncs queue behind a commit, and a commit interval's deletions can dirty 50 MiB.
            storage.rotateIfIdle();
        }
        nextStepNanos = nanoClock.getAsLong() + intervalNanos;
        // Rows that are still being looked for in the background may be there after an interval, if there is one.
        return more || (intervalNanos > 0 && store.isCompacting()) ? intervalNanos : Long.MAX_VALUE;
    }

    private boolean timedStep() throws StorageException {
        long beforeNanos = nanoClock.getAsLong();
        if (!started) {
            started = true;
            startNanos = beforeNanos;
        }
        long finished = store.finishedCompactRevision();
        boolean more = store.compactStep(stepRows);
        long afterNanos = nanoClock.getAsLong();
        observer.compactionStep(afterNanos - beforeNanos);
        if (store.finishedCompactRevision() != finished) {
            started = false;
            observer.compacted(afterNanos - startNanos);
        }
        return more;
    }

    /** Those whose rows are gone; the answers come once that is committed. */
    private void answerWaiters(long finishedRevision) throws StorageException {
        List<Waiter> done = waiters.stream()
                .filter(waiter -> waiter.revision() <= finishedRevision)
                .toList();
        if (done.isEmpty()) {
            return;
        }
        waiters.removeAll(done);
        var unused = storage.flush().whenComplete((position, failure) -> {
            for (Waiter waiter : done) {
                if (failure == null) {
                    waiter.command().complete();
                } else {
                    waiter.command().fail(EtcdError.STOPPED);
                }
            }
        });
    }

    /** The member stops: calls that still wait fail. */
    void abandon() {
        waiters.forEach(waiter -> waiter.command().fail(EtcdError.STOPPED));
        waiters.clear();
    }
}
