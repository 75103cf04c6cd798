package io.garboard.core.member.state;

import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.metrics.OperationObserver;

/**
 * Observers for latency metrics.
 *
 * @param walFsync times each WAL fsync
 * @param walWrite times each WAL append, excluding the fsync
 * @param backendCommit times each batch committed to the backend
 * @param operations times requests, commands and compactions
 */
public record MemberObservers(
        DurationObserver walFsync,
        DurationObserver walWrite,
        DurationObserver backendCommit,
        OperationObserver operations) {

    public static final MemberObservers NONE = new MemberObservers(
            DurationObserver.NONE, DurationObserver.NONE, DurationObserver.NONE, OperationObserver.NONE);
}
