package io.garboard.backend.lmdb;

import java.util.function.BooleanSupplier;

/**
 * Paces an explicit defragmentation, whose caller is waiting: copies at full speed, unless the member is busy with
 * writes. Confined to the copying thread.
 */
final class EagerPace implements CopyPace {

    /** The bytes copied per step at full speed. LMDB keeps them in memory until the step commits. */
    private static final long STEP_BYTES = 8L << 20;

    private static final double BUSY_BYTES_PER_SECOND = 1 << 20;

    private final CopyPace throttled = new QuarterPace();
    private boolean busy;

    @Override
    public long stepBytes() {
        return busy ? throttled.stepBytes() : STEP_BYTES;
    }

    @Override
    public void pause(Progress progress, BooleanSupplier stopped) {
        busy = progress.committedBytes() > BUSY_BYTES_PER_SECOND * Math.max(0.1, progress.elapsedNanos() / 1e9);
        if (busy) {
            throttled.pause(progress, stopped);
        }
    }
}
