package io.garboard.core.metrics;

/** Hears what a member does. Called from core loops, so it must be quick and must not throw. */
public interface OperationObserver {

    /** For callers that measure nothing. */
    OperationObserver NONE = new OperationObserver() {};

    /** A request of this member was answered, after any wait for the log or the read index. */
    default void answered(String operation, boolean success, long nanos) {}

    /** A committed command was executed, whichever member proposed it. */
    default void applied(String operation, boolean success, long nanos) {}

    /** A range was read from the store. */
    default void rangeRead(boolean success, long nanos) {}

    default void leaseGranted(long ttlSeconds) {}

    /** A step of a compaction kept the apply loop busy. */
    default void compactionStep(long nanos) {}

    /** A compaction has deleted its last row, this long after its first step began. */
    default void compacted(long nanos) {}
}
