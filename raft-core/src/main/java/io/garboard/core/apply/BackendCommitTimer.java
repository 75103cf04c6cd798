package io.garboard.core.apply;

import io.garboard.core.storage.BufferedStorage;
import io.garboard.spi.storage.StorageException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides when pending rows are committed to the backend. The WAL already holds them, and each commit rewrites the top
 * of the backend's trees, so commits are rare. A full batch of rows is submitted at once. Otherwise a commit starts,
 * provided that the previous one has finished:
 *
 * <ul>
 *   <li>when the oldest row has waited for the commit interval;
 *   <li>within 100 ms, when a reader of the backend has requested it;
 *   <li>within 100 ms, with {@link ApplyConfig#commitsEarly}, when the rows reach {@link #EARLY_BYTES} or include
 *       metadata. Startup reads the members and the encryption state from the backend before it replays the WAL.
 * </ul>
 *
 * <p>Confined to the apply loop.
 */
final class BackendCommitTimer {
    /** Pending bytes that trigger an early commit. A larger commit would hold up concurrent WAL fsyncs for longer. */
    static final int EARLY_BYTES = 256 << 10;

    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final BufferedStorage storage;
    private final LongSupplier nanoClock;
    private final long intervalNanos;
    private final long checkNanos;
    private final boolean commitsEarly;

    /** When the commit interval started: at the last commit, or at the last check that found no pending rows. */
    private long pendingSinceNanos;

    private long nextCheckNanos;

    BackendCommitTimer(BufferedStorage storage, LongSupplier nanoClock, ApplyConfig config) {
        this.storage = storage;
        this.nanoClock = nanoClock;
        this.intervalNanos = config.commitInterval().toNanos();
        this.checkNanos = Math.min(CHECK_NANOS, intervalNanos);
        this.commitsEarly = config.commitsEarly();
        restart(nanoClock.getAsLong());
    }

    void commitIfFull() throws StorageException {
        if (storage.rotateIfFull()) {
            restart(nanoClock.getAsLong());
        }
    }

    /** Starts a commit if one is due and the backend is idle. Returns the nanoseconds until the next check. */
    long commitIfDue() throws StorageException {
        long nowNanos = nanoClock.getAsLong();
        if (!storage.isDirty()) {
            restart(nowNanos);
        } else if (nowNanos - nextCheckNanos >= 0) {
            long remainingNanos = intervalNanos - (nowNanos - pendingSinceNanos);
            if ((remainingNanos <= 0 || isDueEarly()) && storage.rotateIfIdle()) {
                restart(nowNanos);
            } else {
                nextCheckNanos = nowNanos + (remainingNanos > 0 ? Math.min(remainingNanos, checkNanos) : checkNanos);
            }
        }
        return nextCheckNanos - nowNanos;
    }

    private boolean isDueEarly() {
        return storage.isCommitRequested()
                || (commitsEarly && (storage.pendingBytes() >= EARLY_BYTES || storage.hasPendingMetadata()));
    }

    private void restart(long nowNanos) {
        pendingSinceNanos = nowNanos;
        nextCheckNanos = nowNanos + checkNanos;
    }
}
