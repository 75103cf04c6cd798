package io.garboard.core.member.state;

import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.metrics.OperationObserver;

/**
 * Observers for latency metrics.
 *
 * @param walForce times each WAL fsync
 * @param walWrite times each WAL append, excluding the fsync
 * @param engineCommit times each batch committed to the backend
 * @param operations times requests, commands and compactions
 */
public record MemberObservers(
        DurationObserver walForce,
        DurationObserver walWrite,
        DurationObserver engineCommit,
        OperationObserver operations) {

    public static final MemberObservers NONE = new MemberObservers(
            DurationObserver.NONE, DurationObserver.NONE, DurationObserver.NONE, OperationObserver.NONE);
}
