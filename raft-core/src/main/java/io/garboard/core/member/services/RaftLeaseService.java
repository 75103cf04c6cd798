package io.garboard.core.member.services;

import io.garboard.core.apply.Headers;
import io.garboard.core.auth.Authorization;
import io.garboard.core.auth.CallerRights;
import io.garboard.core.command.Command;
import io.garboard.core.error.EtcdError;
import io.garboard.core.lease.Lessor;
import io.garboard.core.lease.Lessor.LeaseStatus;
import io.garboard.core.lease.Lessor.Renewal;
import io.garboard.core.lease.Lessor.Renewal.Status;
import io.garboard.core.member.peers.LeaderRequests;
import io.garboard.core.member.space.WriteAdmission;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.mvcc.Result;
import io.garboard.core.peer.wire.LeaseRenewRequest;
import io.garboard.core.peer.wire.PeerLeaseTimeToLiveRequest;
import io.garboard.core.peer.wire.PeerLeaseTimeToLiveResponse;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import io.garboard.core.service.LeaseService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.LeaseCheckpoint;
import io.garboard.etcd.rpc.LeaseCheckpointRequest;
import io.garboard.etcd.rpc.LeaseCheckpointResponse;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.LeaseKeepAliveRequest;
import io.garboard.etcd.rpc.LeaseKeepAliveResponse;
import io.garboard.etcd.rpc.LeaseLeasesRequest;
import io.garboard.etcd.rpc.LeaseLeasesResponse;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.LeaseRevokeResponse;
import io.garboard.etcd.rpc.LeaseTimeToLiveRequest;
import io.garboard.etcd.rpc.LeaseTimeToLiveResponse;
import io.garboard.etcd.rpc.ResponseHeader;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The Lease service. Grants and revocations go through the log. Renewals and TTL requests go to the leader, whose
 * lessor alone tracks expiry. Thread-safe.
 */
public final class RaftLeaseService implements LeaseService {

    /** The heap that one lease takes in a list of leases: its id, its message and its list slot. */
    private static final long LISTED_LEASE_BYTES = 56;

    /** The heap that one key takes in a list of a lease's keys: its wrapper and its list slots. Its bytes are shared. */
    private static final long LISTED_KEY_BYTES = 40;

    /** The same for a key that came from the leader, which also has an array header. */
    private static final long COPIED_KEY_BYTES = LISTED_KEY_BYTES + 16;

    private final Proposals proposals;
    private final WriteAdmission writes;
    private final CopyGuard copy;
    private final ReadThreads reads;
    private final LeaderRequests leader;
    private final LeadershipCheck leadershipCheck;
    private final Lessor lessor;
    private final MvccStore store;
    private final Headers headers;
    private final Authorization authorization;

    RaftLeaseService(
            Proposals proposals, WriteAdmission writes, ReadThreads reads, LeaderRequests leader, MemberState state) {
        this.proposals = proposals;
        this.writes = writes;
        this.copy = new CopyGuard(proposals, reads, state);
        this.reads = reads;
        this.leader = leader;
        this.leadershipCheck = new LeadershipCheck(proposals);
        this.lessor = state.lessor();
        this.store = state.store();
        this.headers = state.headers();
        this.authorization = state.authorization();
    }

    @Override
    public void grant(
            RequestContext context, LeaseGrantRequest request, ResponseCallback<LeaseGrantResponse> callback) {
        if (refuses(authorization.refusesAnonymous(context), callback)) {
            return;
        }
        LeaseGrantRequest granted = request.toBuilder()
                .setID(request.getID() == 0 ? lessor.newId() : request.getID())
                .setTTL(Math.max(request.getTTL(), lessor.minTtlSeconds()))
                .build();
        copy.admit(
                CopyGuard.isExempt(request),
                callback,
                () -> writes.propose(
                        context, Command.newBuilder().setLeaseGrant(granted).build(), callback));
    }

    @Override
    public void revoke(
            RequestContext context, LeaseRevokeRequest request, ResponseCallback<LeaseRevokeResponse> callback) {
        if (!refuses(authorization.refusesAnonymous(context), callback)) {
            // A migration revokes a lease only after it has deleted the keys.
            copy.admitIf(
                    () -> lessor.keyCount(request.getID()) == 0,
                    callback,
                    () -> proposals.propose(
                            context,
                            Command.newBuilder().setLeaseRevoke(request).build(),
                            callback));
        }
    }

    private static boolean refuses(@Nullable EtcdError refusal, ResponseCallback<?> callback) {
        if (refusal != null) {
            callback.fail(refusal);
        }
        return refusal != null;
    }

    /**
     * Builds the header before the renewal, so that a lease never appears renewed at a revision that has revoked it.
     */
    @Override
    public void keepAlive(
            RequestContext context, LeaseKeepAliveRequest request, ResponseCallback<LeaseKeepAliveResponse> callback) {
        if (refuses(authorization.refuses(context, renewal(request.getID())), callback)) {
            return;
        }
        LeaseKeepAliveResponse.Builder response =
                LeaseKeepAliveResponse.newBuilder().setHeader(header()).setID(request.getID());
        PeerRequest peerRequest = PeerRequest.newBuilder()
                .setLeaseRenew(LeaseRenewRequest.newBuilder().setId(request.getID()))
                .build();
        leader.run(
                context,
                new LeaderRequests.Call<>(
                        peerRequest,
                        peerResponse -> peerResponse.getLeaseRenew().getTtlSeconds(),
                        attempt -> renew(request.getID(), attempt, attempt::retry)),
                callback.map(ttlSeconds -> response.setTTL(ttlSeconds).build()));
    }

    /** Returns the check for a renewal, which needs write permission on the lease's keys, as it keeps them alive. */
    private static Authorization.Check renewal(long leaseId) {
        return rights -> {
            EtcdError refusal = rights.authenticated();
            return refusal == null ? rights.writeKeysOf(leaseId) : refusal;
        };
    }

    /**
     * Renews a lease in the local lessor. The result is its TTL in seconds, or 0 if it does not exist.
     *
     * @param notPrimary run instead of the callback if this member is not the leader, or has not caught up as leader
     */
    public void renew(long leaseId, ResponseCallback<Long> callback, Runnable notPrimary) {
        if (!isPrimary()) {
            notPrimary.run();
            return;
        }
        lessor.renew(leaseId, renewal -> {
            if (renewal.status() == Status.NOT_FOUND) {
                // The grant may be committed but not yet applied, so retry once after a read index.
                proposals.readIndex(
                        callback, () -> lessor.renew(leaseId, second -> finish(leaseId, second, callback, notPrimary)));
            } else {
                finish(leaseId, renewal, callback, notPrimary);
            }
        });
    }

    /** Like {@link #renew}, for several leases. One that would hold up the others gets 0, and must be renewed alone. */
    public void renewAll(List<Long> leaseIds, ResponseCallback<List<Long>> callback, Runnable notPrimary) {
        if (!isPrimary()) {
            notPrimary.run();
            return;
        }
        List<Long> ttlSeconds = leaseIds.stream().map(lessor::tryRenew).toList();
        leadershipCheck.ensure(callback, () -> callback.succeed(ttlSeconds), notPrimary);
    }

    private boolean isPrimary() {
        return lessor.isPrimaryIn(proposals.node().leadership().term());
    }

    private void finish(long leaseId, Renewal renewal, ResponseCallback<Long> callback, Runnable notPrimary) {
        switch (renewal.status()) {
            // Confirm the leadership after the renewal, to detect a process pause before or during it.
            case RENEWED -> leadershipCheck.ensure(callback, () -> respond(leaseId, renewal, callback), notPrimary);
            case NOT_FOUND -> respond(leaseId, renewal, callback);
            case NOT_PRIMARY -> notPrimary.run();
            case OVERLOADED -> callback.fail(EtcdError.TOO_MANY_REQUESTS);
        }
    }

    /** Responds to a renewal. If that made the lease's TTL checkpoint obsolete, first clears it through the log. */
    private void respond(long leaseId, Renewal renewal, ResponseCallback<Long> callback) {
        if (!renewal.checkpointObsolete()) {
            callback.succeed(renewal.ttlSeconds());
            return;
        }
        LeaseCheckpointRequest cleared = LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(leaseId))
                .build();
        proposals.propose(
                Command.newBuilder().setLeaseCheckpoint(cleared).build(),
                callback.<LeaseCheckpointResponse>map(_ -> renewal.ttlSeconds()));
    }

    @Override
    public void timeToLive(
            RequestContext context,
            LeaseTimeToLiveRequest request,
            ResponseCallback<LeaseTimeToLiveResponse> callback) {
        if (refuses(authorization.refusesAnonymous(context), callback)) {
            return;
        }
        PeerLeaseTimeToLiveRequest peerRequest = PeerLeaseTimeToLiveRequest.newBuilder()
                .setId(request.getID())
                .setKeys(request.getKeys())
                .build();
        leader.run(
                context,
                new LeaderRequests.Call<>(
                        PeerRequest.newBuilder().setLeaseTimeToLive(peerRequest).build(),
                        PeerResponse::getLeaseTimeToLive,
                        attempt -> timeToLive(context, peerRequest, attempt),
                        request.getKeys() ? Set.of(EtcdError.TOO_MANY_REQUESTS) : Set.of()),
                callback.then(found -> reads.readAndRespond(
                        budget -> forClient(context, request, found, budget),
                        callback,
                        // Ask the leader again, or each waiting request would hold its copy of the keys.
                        () -> timeToLive(context, request, callback))));
    }

    /** Converts the leader's response, if the caller may read its keys and there is memory to hold them. */
    private Result<LeaseTimeToLiveResponse> forClient(
            RequestContext context,
            LeaseTimeToLiveRequest request,
            PeerLeaseTimeToLiveResponse found,
            ResponseBudget budget) {
        EtcdError refusal = authorization.refuses(context, rights -> rights.read(found.getKeysList()));
        if (refusal != null) {
            return Result.failed(refusal);
        }
        // The leader has reserved the memory for its own list. A follower holds a copy, with the keys' bytes.
        if (!lessor.isPrimary()
                && !budget.reserve(found.getKeysCount() * COPIED_KEY_BYTES + found.getSerializedSize())) {
            return Result.failed(EtcdError.TOO_MANY_REQUESTS);
        }
        return Result.of(LeaseTimeToLiveResponse.newBuilder()
                .setHeader(header())
                .setID(request.getID())
                .setTTL(found.getTtlSeconds())
                .setGrantedTTL(found.getGrantedTtlSeconds())
                .addAllKeys(found.getKeysList())
                .build());
    }

    /** Reads the local lessor after a read index. As in etcd, fails with LEADER_CHANGED if it is not the primary. */
    public void timeToLive(
            RequestContext context,
            PeerLeaseTimeToLiveRequest peerRequest,
            ResponseCallback<PeerLeaseTimeToLiveResponse> callback) {
        // A lease may have a million keys, so their list counts as a long read.
        proposals.readIndex(
                callback,
                () -> reads.readNow(
                        context, peerRequest.getKeys(), budget -> findAsPrimary(peerRequest, budget), callback));
    }

    private Result<PeerLeaseTimeToLiveResponse> findAsPrimary(
            PeerLeaseTimeToLiveRequest peerRequest, ResponseBudget budget) {
        if (peerRequest.getKeys() && !budget.reserve(lessor.keyCount(peerRequest.getId()) * LISTED_KEY_BYTES)) {
            return Result.failed(EtcdError.TOO_MANY_REQUESTS);
        }
        PeerLeaseTimeToLiveResponse found = find(peerRequest);
        return lessor.isPrimary() ? Result.of(found) : Result.failed(EtcdError.LEADER_CHANGED);
    }

    private PeerLeaseTimeToLiveResponse find(PeerLeaseTimeToLiveRequest peerRequest) {
        LeaseStatus status = lessor.timeToLive(peerRequest.getId(), peerRequest.getKeys());
        PeerLeaseTimeToLiveResponse.Builder response = PeerLeaseTimeToLiveResponse.newBuilder();
        if (status == null || status.remainingSeconds() < 0) {
            return response.setTtlSeconds(-1).build();
        }
        return response.setTtlSeconds(status.remainingSeconds())
                .setGrantedTtlSeconds(status.grantedTtlSeconds())
                .addAllKeys(status.keys())
                .build();
    }

    @Override
    public void leases(
            RequestContext context, LeaseLeasesRequest request, ResponseCallback<LeaseLeasesResponse> callback) {
        proposals.readIndex(callback, () -> reads.readNow(context, true, budget -> list(context, budget), callback));
    }

    private Result<LeaseLeasesResponse> list(RequestContext context, ResponseBudget budget) {
        if (!budget.reserve(lessor.size() * LISTED_LEASE_BYTES)) {
            return Result.failed(EtcdError.TOO_MANY_REQUESTS);
        }
        long[] ids = lessor.leases();
        EtcdError refusal = authorization.refuses(context, rights -> list(rights, ids));
        if (refusal != null) {
            return Result.failed(refusal);
        }
        LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder().setHeader(header());
        for (long id : ids) {
            response.addLeases(io.garboard.etcd.rpc.LeaseStatus.newBuilder().setID(id));
        }
        return Result.of(response.build());
    }

    /** As in etcd, listing leases requires read permission on all of their keys. */
    private static @Nullable EtcdError list(CallerRights rights, long[] ids) {
        EtcdError refusal = rights.authenticated();
        for (int i = 0; i < ids.length && refusal == null; i++) {
            refusal = rights.readKeysOf(ids[i]);
        }
        return refusal;
    }

    private ResponseHeader header() {
        return headers.header(store.currentRevision());
    }
}
