package io.garboard.migration;

import io.garboard.core.error.EtcdError;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseKeepAliveRequest;
import io.garboard.etcd.rpc.LeaseKeepAliveResponse;
import io.garboard.etcd.rpc.LeaseLeasesRequest;
import io.garboard.etcd.rpc.LeaseLeasesResponse;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.LeaseStatus;
import io.garboard.etcd.rpc.LeaseTimeToLiveRequest;
import io.garboard.etcd.rpc.LeaseTimeToLiveResponse;
import io.garboard.migration.RevisionStream.Change;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Mirrors the source's leases to the target, with the same ids and TTLs. While the migration runs, it keeps them alive
 * in the target, and revokes them once they are gone from the source. Thread-safe.
 */
final class LeaseMirror {

    /** The TTL in the target for a lease that is gone from the source, but whose keys are still to be replicated. */
    private static final long GONE_TTL_SECONDS = 60;

    private final Cluster source;
    private final Cluster target;
    /** When each of the target's leases is to be renewed, by {@link System#nanoTime}. */
    private final Map<Long, Long> renewals = new HashMap<>();

    LeaseMirror(Cluster source, Cluster target) {
        this.source = source;
        this.target = target;
    }

    /** Grants in the target any missing leases that the change's keys are attached to. */
    synchronized void prepare(Change change) throws IOException {
        for (Event event : change.events()) {
            long id = event.getKv().getLease();
            if (id != 0 && !renewals.containsKey(id)) {
                grant(id);
            }
        }
    }

    private void grant(long id) throws IOException {
        LeaseTimeToLiveRequest ttlRequest =
                LeaseTimeToLiveRequest.newBuilder().setID(id).build();
        LeaseTimeToLiveResponse found = source.send(source.member().lease()::timeToLive, ttlRequest);
        LeaseGrantRequest request = LeaseGrantRequest.newBuilder()
                .setID(id)
                .setTTL(found.getGrantedTTL() > 0 ? found.getGrantedTTL() : GONE_TTL_SECONDS)
                .build();
        var unused = target.sendIgnoring(EtcdError.LEASE_EXISTS, target.member().lease()::grant, request);
        // Schedules an immediate renewal, since a lease that already existed may be about to expire.
        renewals.put(id, System.nanoTime());
    }

    /** Renews the target's leases that are due. Call every second. */
    synchronized void renew() throws IOException {
        for (Map.Entry<Long, Long> lease : renewals.entrySet()) {
            if (lease.getValue() - System.nanoTime() > 0) {
                continue;
            }
            LeaseKeepAliveRequest request =
                    LeaseKeepAliveRequest.newBuilder().setID(lease.getKey()).build();
            LeaseKeepAliveResponse renewed = target.send(target.member().lease()::keepAlive, request);
            if (renewed.getTTL() <= 0) {
                throw new IOException("lease " + Long.toHexString(lease.getKey()) + " expired early at " + target.name()
                        + ": restart the migration from a new snapshot");
            }
            lease.setValue(System.nanoTime() + TimeUnit.SECONDS.toNanos(renewed.getTTL()) / 3);
        }
    }

    /**
     * Grants the leases that the target lacks. If the target has caught up, revokes those that the source lacks.
     *
     * @param written the revision up to which the target has all writes
     * @param requireCopy throws if the target has taken over, in which case its leases must not be changed
     * @return whether both clusters now have the same leases
     */
    synchronized boolean align(long written, CopyCheck requireCopy) throws IOException {
        // Lists the leases before the check, so that no lease granted after a takeover is ever revoked.
        Set<Long> targetLeases = idsOf(leases(target));
        LeaseLeasesResponse all = leases(source);
        Set<Long> wanted = idsOf(all);
        requireCopy.check();
        for (long id : wanted) {
            if (!targetLeases.contains(id)) {
                grant(id);
            } else {
                renewals.putIfAbsent(id, System.nanoTime());
            }
        }
        targetLeases.removeAll(wanted);
        if (written < all.getHeader().getRevision()) {
            // The target lags, so the surplus leases may still have keys there and must not be revoked yet.
            targetLeases.forEach(id -> renewals.putIfAbsent(id, System.nanoTime()));
            return targetLeases.isEmpty();
        }
        for (long id : targetLeases) {
            LeaseRevokeRequest request =
                    LeaseRevokeRequest.newBuilder().setID(id).build();
            var unused = target.sendIgnoring(
                    EtcdError.LEASE_NOT_FOUND, target.member().lease()::revoke, request);
            renewals.remove(id);
        }
        return true;
    }

    /** Throws if the target is no longer an unused copy of the source. */
    @FunctionalInterface
    interface CopyCheck {
        void check() throws IOException;
    }

    private static LeaseLeasesResponse leases(Cluster cluster) throws IOException {
        return cluster.send(cluster.member().lease()::leases, LeaseLeasesRequest.getDefaultInstance());
    }

    private static Set<Long> idsOf(LeaseLeasesResponse leases) {
        return leases.getLeasesList().stream().map(LeaseStatus::getID).collect(Collectors.toCollection(HashSet::new));
    }
}
