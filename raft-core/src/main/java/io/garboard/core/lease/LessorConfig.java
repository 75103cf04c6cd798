package io.garboard.core.lease;

import java.time.Duration;

/**
 * The timing settings of a {@link Lessor}.
 *
 * @param minTtlSeconds the TTL to which shorter grants are raised; see {@link #minTtlSeconds(long)}
 * @param checkpoints whether remaining TTLs are written to the log, so that they survive a leader change (etcd's
 *     feature gate LeaseCheckpoint, off by default)
 * @param checkpointInterval the time between a lease's checkpoints; shorter leases get none
 * @param revokeRetry the delay before the revocation of an expired lease is retried
 * @param hold how much longer a new leader lets the existing leases live; zero except in a copy without their clients
 */
public record LessorConfig(
        long minTtlSeconds, boolean checkpoints, Duration checkpointInterval, Duration revokeRetry, Duration hold) {

    /** Matches etcd's default. */
    public static final Duration DEFAULT_CHECKPOINT_INTERVAL = Duration.ofMinutes(5);

    public LessorConfig {
        if (minTtlSeconds < 1) {
            throw new IllegalArgumentException("minTtlSeconds: " + minTtlSeconds + " (expected: >= 1)");
        }
    }

    public LessorConfig(long minTtlSeconds, boolean checkpoints, Duration checkpointInterval, Duration revokeRetry) {
        this(minTtlSeconds, checkpoints, checkpointInterval, revokeRetry, Duration.ZERO);
    }

    public LessorConfig holding(Duration time) {
        return new LessorConfig(minTtlSeconds, checkpoints, checkpointInterval, revokeRetry, time);
    }

    /** Returns etcd's defaults: no checkpoints, and a minimum TTL and retry delay based on the election timeout. */
    public static LessorConfig of(long electionTimeoutMillis) {
        return new LessorConfig(
                minTtlSeconds(electionTimeoutMillis),
                false,
                DEFAULT_CHECKPOINT_INTERVAL,
                Duration.ofMillis(5_000 + 2 * electionTimeoutMillis));
    }

    /** Returns 1.5 election timeouts, rounded up to whole seconds, so that a lease outlives an election. */
    public static long minTtlSeconds(long electionTimeoutMillis) {
        return Math.max(1, (electionTimeoutMillis * 3 + 1_999) / 2_000);
    }
}
