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
 * Gives the target the source's leases, with their ids and times. There they never end by themselves: as long as somebody
 * migrates they are renewed, and they go when the source's are gone. Thread-safe.
 */
final class LeaseMirror {

    /** Of a lease that is gone already while its keys are still to be written. */
    private static final long GONE_TTL_SECONDS = 60;

    private final Cluster source;
    private final Cluster target;
    /** When each of the target's leases is to be renewed, by {@link System#nanoTime}. */
    private final Map<Long, Long> renewals = new HashMap<>();

    LeaseMirror(Cluster source, Cluster target) {
        this.source = source;
        this.target = target;
    }

    /** Has the leases ready that a change speaks of. */
    synchronized void prepare(Change change) throws IOException {
        for (Event event : change.events()) {
            long id = event.getKv().getLease();
            if (id != 0 && !renewals.containsKey(id)) {
                grant(id);
            }
        }
    }

    private void grant(long id) throws IOException {
        LeaseTimeToLiveRequest question =
                LeaseTimeToLiveRequest.newBuilder().setID(id).build();
        LeaseTimeToLiveResponse found = source.ask(source.member().lease()::timeToLive, question);
        LeaseGrantRequest request = LeaseGrantRequest.newBuilder()
                .setID(id)
                .setTTL(found.getGrantedTTL() > 0 ? found.getGrantedTTL() : GONE_TTL_SECONDS)
                .build();
        var unused = target.askUnless(EtcdError.LEASE_EXISTS, target.member().lease()::grant, request);
        // At once: an old one may be about to end.
        renewals.put(id, System.nanoTime());
    }

    /** Renews those whose time it is: to be called every second. */
    synchronized void renew() throws IOException {
        for (Map.Entry<Long, Long> lease : renewals.entrySet()) {
            if (lease.getValue() - System.nanoTime() > 0) {
                continue;
            }
            LeaseKeepAliveRequest request =
                    LeaseKeepAliveRequest.newBuilder().setID(lease.getKey()).build();
            LeaseKeepAliveResponse renewed = target.ask(target.member().lease()::keepAlive, request);
            if (renewed.getTTL() <= 0) {
                throw new IOException("lease " + Long.toHexString(lease.getKey()) + " expired early at " + target.name()
                        + ": restart the migration from a new snapshot");
            }
            lease.setValue(System.nanoTime() + TimeUnit.SECONDS.toNanos(renewed.getTTL()) / 3);
        }
    }

    /**
     * Grants what is missing and revokes what is gone.
     *
     * @param written the revision up to which the target has everything
     * @param requireCopy fails if the target is in use: then its leases are its own
     * @return whether both have the same leases now
     */
    synchronized boolean align(long written, CopyCheck requireCopy) throws IOException {
        // In this order: whatever is there and not wanted was there before the target could be in use.
        Set<Long> there = idsOf(leases(target));
        LeaseLeasesResponse all = leases(source);
        Set<Long> wanted = idsOf(all);
        requireCopy.check();
        for (long id : wanted) {
            if (!there.contains(id)) {
                grant(id);
            } else {
                renewals.putIfAbsent(id, System.nanoTime());
            }
        }
        there.removeAll(wanted);
        if (written < all.getHeader().getRevision()) {
            // Their keys may still be there.
            there.forEach(id -> renewals.putIfAbsent(id, System.nanoTime()));
            return there.isEmpty();
        }
        for (long id : there) {
            LeaseRevokeRequest request =
                    LeaseRevokeRequest.newBuilder().setID(id).build();
            var unused =
                    target.askUnless(EtcdError.LEASE_NOT_FOUND, target.member().lease()::revoke, request);
            renewals.remove(id);
        }
        return true;
    }

    /** Looks whether the target is still a copy. */
    @FunctionalInterface
    interface CopyCheck {
        void check() throws IOException;
    }

    private static LeaseLeasesResponse leases(Cluster cluster) throws IOException {
        return cluster.ask(cluster.member().lease()::leases, LeaseLeasesRequest.getDefaultInstance());
    }

    private static Set<Long> idsOf(LeaseLeasesResponse leases) {
        return leases.getLeasesList().stream().map(LeaseStatus::getID).collect(Collectors.toCollection(HashSet::new));
    }
}
