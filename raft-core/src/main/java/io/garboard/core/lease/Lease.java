package io.garboard.core.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** One lease. Its monitor guards the keys, and that of {@link LeaseTimes} the expiry and the slots. */
final class Lease {

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    final long id;
    final long ttlSeconds;
    final TimeHeap.Slot expirySlot = new TimeHeap.Slot(this);
    final TimeHeap.Slot checkpointSlot = new TimeHeap.Slot(this);

    /** The remaining TTL at the last checkpoint; 0 if there was no checkpoint since the last renewal. */
    volatile long remainingTtlSeconds;

    /** The expiry time on the leader's monotonic clock. Meaningless on other members. */
    long expiryNanos;

    /** Whether the leader has proposed a checkpoint that is not applied yet. */
    boolean checkpointPending;

    private final TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);

    Lease(long id, long ttlSeconds, long remainingTtlSeconds) {
        this.id = id;
        this.ttlSeconds = ttlSeconds;
        this.remainingTtlSeconds = remainingTtlSeconds;
    }

    /** Returns the TTL that a new leader starts with: the checkpointed remainder, or else the full TTL. */
    long effectiveTtlSeconds() {
        long remaining = remainingTtlSeconds;
        return remaining > 0 ? remaining : ttlSeconds;
    }

    void refresh(long nowNanos, long extendNanos) {
        expiryNanos = nowNanos + effectiveTtlSeconds() * NANOS_PER_SECOND + extendNanos;
    }

    /** Returns the time until expiry, which is zero or negative for an expired lease. */
    long leftNanos(long nowNanos) {
        return expiryNanos - nowNanos;
    }

    synchronized void attach(byte[] key) {
        keys.add(key);
    }

    synchronized void detach(byte[] key) {
        keys.remove(key);
    }

    /** Returns the attached keys in unsigned byte order, so that every member deletes them in the same order. */
    synchronized List<byte[]> keys() {
        return new ArrayList<>(keys);
    }

    synchronized int keyCount() {
        return keys.size();
    }

    synchronized byte @Nullable [] keyFrom(byte[] key) {
        return keys.ceiling(key);
    }

    synchronized List<ByteString> keyStrings() {
        return keys.stream().map(UnsafeByteOperations::unsafeWrap).toList();
    }
}
