package io.garboard.backend.lmdb;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Lets defragmentation run for a quarter of the time, leaving the CPU and the disk to client requests. To make sure
 * that the copy finishes, pauses are shortened if its rate would fall below {@value #BYTES_PER_SECOND_MIN} bytes a
 * second, or below twice the rate of concurrent commits.
 */
final class QuarterPace implements CopyPace {

    private static final int DUTY_CYCLE_DIVISOR = 4;
    private static final double COMMIT_RATE_FACTOR = 2;
    private static final long BYTES_PER_SECOND_MIN = 32L << 20;

    /** The bytes copied per step. Kept small, because a WAL fsync may have to wait for the disk to write one step. */
    private static final long STEP_BYTES = 256 << 10;

    private static final long CANCEL_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    @Override
    public long stepBytes() {
        return STEP_BYTES;
    }

    @Override
    public void pause(Progress progress, BooleanSupplier stopped) {
        long startNanos = System.nanoTime();
        long pauseNanos = pauseNanos(progress);
        long leftNanos = pauseNanos;
        // An interrupted thread cannot park, so it skips the pause instead of spinning.
        while (leftNanos > 0
                && !stopped.getAsBoolean()
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(this, Math.min(leftNanos, CANCEL_POLL_NANOS));
            leftNanos = pauseNanos - (System.nanoTime() - startNanos);
        }
    }

    static long pauseNanos(Progress progress) {
        double committedPerNano = (double) progress.committedBytes() / progress.elapsedNanos();
        double bytesPerNanoMin = Math.max(BYTES_PER_SECOND_MIN / 1e9, committedPerNano * COMMIT_RATE_FACTOR);
        double nanos =
                Math.min((double) progress.stepNanos() * DUTY_CYCLE_DIVISOR, progress.stepBytes() / bytesPerNanoMin);
        return Math.max(0, Math.round(nanos) - progress.stepNanos());
    }
}
