package io.garboard.core.metrics;

/** Receives measurements of a member's operations, on latency-critical threads. Must be quick and must not throw. */
public interface OperationObserver {

    OperationObserver NONE = new OperationObserver() {};

    /** Records a completed request to this member. The duration includes waiting for Raft or the read index. */
    default void requestCompleted(String operation, boolean success, long nanos) {}

    /** Records the execution of a committed command, whichever member proposed it. */
    default void applied(String operation, boolean success, long nanos) {}

    default void rangeRead(boolean success, long nanos) {}

    default void leaseGranted(long ttlSeconds) {}

    /** Records how long one compaction step occupied the apply loop. */
    default void compactionStep(long nanos) {}

    /** Records the duration of a compaction, from its first step until its last row was deleted. */
    default void compacted(long nanos) {}
}
