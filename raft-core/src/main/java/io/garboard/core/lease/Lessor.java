package io.garboard.core.lease;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.lease.Lessor.Renewal.Status;
import io.garboard.core.mvcc.LeaseRegistry;
import io.garboard.core.mvcc.Result;
import io.garboard.core.storage.RowWriter;
import io.garboard.etcd.rpc.LeaseCheckpoint;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages all leases of a member.
 *
 * <p>Replicated operations (grant, revoke, checkpoint, attach, detach) run on every member, on the apply loop. Expiry
 * times and renewals exist only on the leader, which is the <i>primary</i> lessor, and are not replicated: a new leader
 * restarts every TTL in {@link #promote}. Renewals and lookups are thread-safe.
 *
 * <p>Source: etcd's {@code server/lease/lessor.go}.
 */
public final class Lessor implements LeaseRegistry {

    /** etcd's MaxLeaseTTL. */
    public static final long TTL_SECONDS_MAX = 9_000_000_000L;

    /** The estimated heap size of a lease without keys. */
    public static final long LEASE_HEAP_BYTES = 288;

    /** How many leases a caller may propose for revocation at each tick of {@link #TICK}: etcd's 1,000 a second. */
    public static final int EXPIRED_PER_TICK_MAX = 500;

    public static final int CHECKPOINTS_PER_COMMAND_MAX = 1_000;

    /** How often {@link #expired} and {@link #checkpointsDue} are to be called. */
    public static final Duration TICK = Duration.ofMillis(500);

    private final LessorConfig config;
    private final LongSupplier nanoClock;
    private final LongSupplier random;
    /** All leases. The table is replaced as a whole when a snapshot is installed. */
    private volatile LeaseTable table = new LeaseTable();

    private final LeaseTimes times;
    private final Counters counters = new Counters();

    /**
     * @param nanoClock a monotonic clock, for expiry
     * @param random generates a lease's id if the client gave none
     */
    public Lessor(LessorConfig config, LongSupplier nanoClock, LongSupplier random) {
        this.config = config;
        this.nanoClock = nanoClock;
        this.random = random;
        this.times = new LeaseTimes(config, nanoClock);
    }

    /** Replaces all leases with those in {@code view}. Call on the loading thread, then attach the keys. */
    public void load(ReadView view) throws StorageException {
        replace(read(view));
    }

    /** Reads a snapshot's leases into a new table. Attach the keys to it before {@link #replace}. Thread-safe. */
    public LeaseTable read(ReadView view) throws StorageException {
        return LeaseTable.read(view);
    }

    /**
     * Atomically replaces all leases with those of a snapshot, and demotes this lessor, since a leader never installs a
     * snapshot. Call on the apply loop.
     */
    public void replace(LeaseTable loaded) {
        demote();
        table = loaded;
    }

    /** Returns the minimum TTL, to which this member raises shorter grants before proposing them. Thread-safe. */
    public long minTtlSeconds() {
        return config.minTtlSeconds();
    }

    /** Returns a random positive lease id that is unused as far as this member knows. Thread-safe. */
    public long newId() {
        while (true) {
            long id = random.getAsLong() & Long.MAX_VALUE;
            if (id != 0 && !table.exists(id)) {
                return id;
            }
        }
    }

    // ---- replicated operations: confined to the apply loop ----

    /**
     * Grants a lease. Any id but 0 is valid, including negative ones.
     *
     * @param ttlSeconds already raised to the proposer's {@link #minTtlSeconds}, which may differ between members
     * @return the granted TTL in seconds, or the error
     */
    public Result<Long> grant(long id, long ttlSeconds, RowWriter rows) {
        if (id == 0) {
            return Result.failed(EtcdError.LEASE_NOT_FOUND);
        }
        if (ttlSeconds > TTL_SECONDS_MAX) {
            return Result.failed(EtcdError.LEASE_TTL_TOO_LARGE);
        }
        if (table.exists(id)) {
            return Result.failed(EtcdError.LEASE_EXISTS);
        }
        Lease lease = new Lease(id, Math.max(ttlSeconds, 1), 0);
        table.put(lease, rows);
        times.start(lease);
        counters.granted.increment();
        return Result.of(lease.ttlSeconds);
    }

    /**
     * Returns the lease's keys, or null if there is no such lease. Before {@link #revoke}, delete them in this order
     * and in one revision, which also detaches them.
     */
    public @Nullable List<byte[]> keysOf(long id) {
        Lease lease = table.get(id);
        return lease == null ? null : lease.keys();
    }

    /** Returns the lease's first key at or after {@code key}, or null if there is none. Thread-safe. */
    public byte @Nullable [] keyFrom(long id, byte[] key) {
        Lease lease = table.get(id);
        return lease == null ? null : lease.keyFrom(key);
    }

    /**
     * Removes the lease, and completes the renewals that waited for its revocation. The caller must have deleted its
     * keys in the same command, so that the backend commits both together.
     *
     * @return whether there was such a lease
     */
    public boolean revoke(long id, RowWriter rows) {
        Lease lease = table.remove(id, rows);
        if (lease == null) {
            return false;
        }
        counters.revoked.increment();
        completeRenewals(times.forget(lease), Status.NOT_FOUND);
        return true;
    }

    /** Applies a checkpoint of a lease's remaining TTL; 0 clears the checkpoint. Ignores an unknown lease. */
    public void checkpoint(long id, long remainingTtlSeconds, RowWriter rows) {
        Lease lease = table.get(id);
        if (lease == null) {
            return;
        }
        lease.remainingTtlSeconds = remainingTtlSeconds;
        table.put(lease, rows);
        times.checkpointed(lease);
    }

    @Override
    public boolean exists(long leaseId) {
        return table.exists(leaseId);
    }

    @Override
    public void attach(long leaseId, byte[] key) {
        table.attach(leaseId, key);
    }

    @Override
    public void detach(long leaseId, byte[] key) {
        table.detach(leaseId, key);
    }

    // ---- expiry and renewal: thread-safe ----

    /**
     * Makes this lessor the primary of a Raft term. Restarts every lease's TTL, and adds {@code extend} (an election
     * timeout), since clients may not have found the new leader yet. Spreads out simultaneous expiries so that
     * revocation keeps up.
     */
    public void promote(long term, Duration extend) {
        times.promote(term, table.all(), extend.plus(config.hold()).toNanos());
    }

    /**
     * Restarts the TTL of every lease, even an expired one, and lets the waiting renewals succeed. Does nothing unless
     * this lessor is the primary.
     */
    public void renewAll() {
        times.restartAll(table.all()).forEach((lease, waiting) -> waiting.forEach(each -> renew(lease.id, each)));
    }

    /** Stops expiring leases after a loss of leadership. Waiting renewals complete with NOT_PRIMARY. */
    public void demote() {
        times.demote().values().forEach(waiting -> completeRenewals(waiting, Status.NOT_PRIMARY));
    }

    public boolean isPrimary() {
        return times.term() != 0;
    }

    /**
     * Returns whether this lessor is the primary of {@code term}. While the apply loop lags, it may still be that of an
     * earlier one, and then lacks the renewals and revocations of the leaders in between.
     */
    public boolean isPrimaryIn(long term) {
        return term != 0 && times.term() == term;
    }

    /**
     * Renews a lease. The callback runs at once, unless the lease has expired: renewing it could then contradict a
     * revocation in the log, so the callback waits for that revocation (NOT_FOUND, on the apply loop), a demotion, or
     * {@link #renewAll}.
     *
     * <p>After a renewal, the caller must confirm that this member still leads. NOT_FOUND can also mean that the grant
     * is committed but not yet applied, so the caller retries once after a read index (like etcd's FastLeaseKeepAlive;
     * older etcd waited before every renewal).
     */
    public void renew(long id, Consumer<Renewal> callback) {
        Renewal renewal = isPrimary() ? times.renew(table, id, callback) : Renewal.of(Status.NOT_PRIMARY);
        if (renewal == null) {
            return;
        }
        if (renewal.status() == Status.RENEWED) {
            counters.renewed.increment();
        }
        callback.accept(renewal);
    }

    /**
     * Renews a lease if that needs no waiting, and returns its TTL. Returns 0 if it takes {@link #renew}. The caller must
     * then confirm that this member still leads. Thread-safe.
     */
    public long tryRenew(long id) {
        Renewal renewal = isPrimary() ? times.renew(table, id, null) : null;
        if (renewal == null || renewal.status() != Status.RENEWED || renewal.checkpointObsolete()) {
            return 0;
        }
        counters.renewed.increment();
        return renewal.ttlSeconds();
    }

    private static void completeRenewals(List<Consumer<Renewal>> waiting, Status status) {
        for (Consumer<Renewal> callback : waiting) {
            callback.accept(Renewal.of(status));
        }
    }

    /**
     * Returns the lease's status, or null if there is no such lease. The remaining time is valid only on the primary,
     * so check {@link #isPrimary} afterwards.
     */
    public @Nullable LeaseStatus timeToLive(long id, boolean withKeys) {
        Lease lease = table.get(id);
        if (lease == null) {
            return null;
        }
        long remaining = isPrimary() ? times.leftNanos(lease) / 1_000_000_000L : lease.effectiveTtlSeconds();
        return new LeaseStatus(id, lease.ttlSeconds, remaining, withKeys ? lease.keyStrings() : List.of());
    }

    /** Returns the number of keys that are attached to the lease; 0 if there is no such lease. */
    public int keyCount(long id) {
        Lease lease = table.get(id);
        return lease == null ? 0 : lease.keyCount();
    }

    /** Returns all lease ids, sorted by expiry on the leader and by id on other members. */
    public long[] leases() {
        record Due(long id, long leftNanos) {}
        long now = nanoClock.getAsLong();
        boolean primary = isPrimary();
        List<Due> due = new ArrayList<>(table.size());
        for (Lease lease : table.all()) {
            due.add(new Due(lease.id, primary ? times.expiryAfter(lease, now) : 0));
        }
        due.sort(Comparator.comparingLong(Due::leftNanos).thenComparingLong(Due::id));
        return due.stream().mapToLong(Due::id).toArray();
    }

    /** Returns the estimated heap size of all leases and their key sets. */
    public long heapBytes() {
        return table.size() * LEASE_HEAP_BYTES + table.attachedKeys() * 40;
    }

    public int size() {
        return table.size();
    }

    /**
     * Returns up to {@code limit} expired leases, for the caller to propose their revocation. A lease that still exists
     * after {@link LessorConfig#revokeRetry} is returned again. Returns none unless this lessor is the primary.
     */
    public List<Long> expired(int limit) {
        List<Long> expired = times.expired(limit);
        counters.expired.add(expired.size());
        return expired;
    }

    /** Returns up to {@code limit} due checkpoints to propose as one command; none if disabled or not the leader. */
    public List<LeaseCheckpoint> checkpointsDue(int limit) {
        return times.checkpointsDue(limit);
    }

    public Counters counters() {
        return counters;
    }

    /**
     * The outcome of a keep-alive.
     *
     * @param ttlSeconds the lease's full TTL if RENEWED; 0 if NOT_FOUND, as in etcd's response; -1 otherwise
     * @param checkpointObsolete whether the renewal makes a checkpoint obsolete. The caller must then propose a checkpoint
     *     of 0, and respond only once that is applied, or the next leader would expire the lease early
     */
    public record Renewal(Status status, long ttlSeconds, boolean checkpointObsolete) {

        public enum Status {
            RENEWED,
            /** There is no such lease, or it had expired and has been revoked by now. */
            NOT_FOUND,
            /** This member does not lead: ask the leader. */
            NOT_PRIMARY,
            /** Too many renewals of this expired lease wait for its revocation already. */
            OVERLOADED
        }

        static Renewal of(Status status) {
            return new Renewal(status, status == Status.NOT_FOUND ? 0 : -1, false);
        }
    }

    /**
     * One lease, as LeaseTimeToLive reports it.
     *
     * @param remainingSeconds rounded towards zero; 0 or less for an expired lease that is not revoked yet
     * @param keys the attached keys in ascending order; empty if they were not requested
     */
    public record LeaseStatus(long id, long grantedTtlSeconds, long remainingSeconds, List<ByteString> keys) {}

    /** Counts of lease operations since the member started. Thread-safe. */
    public static final class Counters {

        final LongAdder granted = new LongAdder();
        final LongAdder revoked = new LongAdder();
        final LongAdder renewed = new LongAdder();
        final LongAdder expired = new LongAdder();

        public long granted() {
            return granted.sum();
        }

        public long revoked() {
            return revoked.sum();
        }

        public long renewed() {
            return renewed.sum();
        }

        /** Returns how often an expired lease was returned for revocation, including retries. */
        public long expired() {
            return expired.sum();
        }
    }
}
