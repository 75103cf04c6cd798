package io.garboard.core.lease;

import io.garboard.etcd.rpc.LeaseCheckpoint;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Schedules the expiries and checkpoints of leases: the part of {@link Lessor} that is active only on the leader.
 *
 * <p>This object's monitor guards the heaps. A renewal normally updates only the lease's expiry, and leaves an earlier
 * time in the heap. When that time comes, the lease is rescheduled. So a lease costs about one heap operation per TTL,
 * however often it is renewed.
 */
final class LeaseTimes {

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    /** The rate to which a new leader spreads out expiries. It leaves some of the 1,000 revocations a second unused. */
    private static final int EXPIRIES_PER_SECOND_MAX = 750;

    private final LessorConfig config;
    private final TimeHeap expiries = new TimeHeap();
    private final TimeHeap checkpoints = new TimeHeap();
    private volatile boolean primary;

    LeaseTimes(LessorConfig config) {
        this.config = config;
    }

    boolean isPrimary() {
        return primary;
    }

    /** Schedules the expiry of a newly granted lease, if this member is the leader. */
    synchronized void start(Lease lease, long nowNanos) {
        if (primary) {
            restart(lease, nowNanos, 0);
        }
    }

    synchronized void forget(Lease lease) {
        expiries.remove(lease.expirySlot);
        checkpoints.remove(lease.checkpointSlot);
    }

    /**
     * Renews a lease. Takes the lock only if the expiry moves earlier, as it can after a new leader has extended it.
     *
     * @return whether the renewal makes the lease's checkpoint obsolete
     */
    boolean renew(Lease lease, long nowNanos) {
        long expiryNanos = nowNanos + lease.ttlSeconds * NANOS_PER_SECOND;
        lease.expiryNanos = expiryNanos;
        if (expiryNanos - lease.expirySlot.timeNanos < 0) {
            reschedule(lease, expiryNanos);
        }
        return config.checkpoints() && lease.remainingTtlSeconds > 0;
    }

    private synchronized void reschedule(Lease lease, long expiryNanos) {
        if (expiries.contains(lease.expirySlot)) {
            expiries.schedule(lease.expirySlot, expiryNanos);
        }
    }

    synchronized void promote(Collection<Lease> leases, long nowNanos, long extendNanos) {
        primary = true;
        List<Lease> byExpiry = new ArrayList<>(leases);
        for (Lease lease : byExpiry) {
            lease.refresh(nowNanos, extendNanos);
        }
        byExpiry.sort((a, b) -> Long.compare(a.leftNanos(nowNanos), b.leftNanos(nowNanos)));
        spread(byExpiry);
        for (Lease lease : byExpiry) {
            expiries.schedule(lease.expirySlot, lease.expiryNanos);
            scheduleCheckpoint(lease, nowNanos);
        }
    }

    synchronized boolean restartAllIfPrimary(Collection<Lease> leases, long nowNanos) {
        if (primary) {
            promote(leases, nowNanos, 0);
        }
        return primary;
    }

    /** Postpones expiries so that at most {@link #EXPIRIES_PER_SECOND_MAX} leases expire in any second. */
    private static void spread(List<Lease> byExpiry) {
        for (int i = EXPIRIES_PER_SECOND_MAX; i < byExpiry.size(); i++) {
            Lease lease = byExpiry.get(i);
            long earliest = byExpiry.get(i - EXPIRIES_PER_SECOND_MAX).expiryNanos + NANOS_PER_SECOND;
            if (lease.expiryNanos - earliest < 0) {
                lease.expiryNanos = earliest;
            }
        }
    }

    synchronized void demote() {
        primary = false;
        expiries.clear();
        checkpoints.clear();
    }

    private void restart(Lease lease, long nowNanos, long extendNanos) {
        lease.refresh(nowNanos, extendNanos);
        expiries.schedule(lease.expirySlot, lease.expiryNanos);
        scheduleCheckpoint(lease, nowNanos);
    }

    synchronized List<Long> expired(long nowNanos, int limit) {
        List<Long> expired = new ArrayList<>();
        TimeHeap.Slot slot;
        while (expired.size() < limit && (slot = expiries.first()) != null && slot.timeNanos - nowNanos <= 0) {
            Lease lease = slot.lease;
            long expiryNanos = lease.expiryNanos;
            if (expiryNanos - nowNanos > 0) {
                expiries.schedule(slot, expiryNanos);
            } else {
                expiries.schedule(slot, nowNanos + config.revokeRetry().toNanos());
                expired.add(lease.id);
            }
        }
        return expired;
    }

    /** Schedules the lease's next checkpoint, if the lease outlives the checkpoint interval. */
    synchronized void scheduleCheckpoint(Lease lease, long nowNanos) {
        long intervalNanos = config.checkpointInterval().toNanos();
        if (primary && config.checkpoints() && lease.effectiveTtlSeconds() * NANOS_PER_SECOND > intervalNanos) {
            checkpoints.schedule(lease.checkpointSlot, nowNanos + intervalNanos);
        }
    }

    synchronized List<LeaseCheckpoint> checkpointsDue(long nowNanos, int limit) {
        List<LeaseCheckpoint> due = new ArrayList<>();
        TimeHeap.Slot slot;
        while (due.size() < limit && (slot = checkpoints.first()) != null && slot.timeNanos - nowNanos <= 0) {
            checkpoints.remove(slot);
            long left = slot.lease.leftNanos(nowNanos);
            long leftSeconds = (left + NANOS_PER_SECOND - 1) / NANOS_PER_SECOND;
            // Skip an expired lease, which will be revoked, and a freshly renewed one, which has its full TTL.
            if (left > 0 && leftSeconds < slot.lease.ttlSeconds) {
                due.add(LeaseCheckpoint.newBuilder()
                        .setID(slot.lease.id)
                        .setRemainingTTL(leftSeconds)
                        .build());
            }
        }
        return due;
    }
}
