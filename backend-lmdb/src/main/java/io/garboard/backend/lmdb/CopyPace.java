package io.garboard.backend.lmdb;

import java.util.function.BooleanSupplier;

/** Throttles the copy that defragments the data file: sets the size of each step, and pauses between steps. */
interface CopyPace {

    /** Returns the approximate number of bytes that one step writes and fsyncs. */
    long stepBytes();

    /**
     * Pauses between two steps. The caller holds no lock that a commit or a view needs. Returns within a few
     * milliseconds once {@code stopped} is true.
     */
    void pause(Progress progress, BooleanSupplier stopped);

    /**
     * The progress of the copy that defragments the data file.
     *
     * @param stepNanos the duration of the last step
     * @param stepBytes the bytes that the last step wrote
     * @param elapsedNanos the time since the copy began
     * @param committedBytes the bytes that concurrent commits have written in that time
     */
    record Progress(long stepNanos, long stepBytes, long elapsedNanos, long committedBytes) {}
}
