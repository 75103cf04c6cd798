package io.garboard.core.service;

import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmResponse;
import io.garboard.etcd.rpc.DefragmentRequest;
import io.garboard.etcd.rpc.DefragmentResponse;
import io.garboard.etcd.rpc.DowngradeRequest;
import io.garboard.etcd.rpc.DowngradeResponse;
import io.garboard.etcd.rpc.HashKVRequest;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.etcd.rpc.HashRequest;
import io.garboard.etcd.rpc.HashResponse;
import io.garboard.etcd.rpc.MoveLeaderRequest;
import io.garboard.etcd.rpc.MoveLeaderResponse;
import io.garboard.etcd.rpc.StatusRequest;
import io.garboard.etcd.rpc.StatusResponse;
import java.util.Map;

/** etcd's Maintenance service. No method blocks; all may be called from any thread. */
public interface MaintenanceService {

    void alarm(RequestContext context, AlarmRequest request, ResponseCallback<AlarmResponse> callback);

    void status(RequestContext context, StatusRequest request, ResponseCallback<StatusResponse> callback);

    /**
     * Collects the {@link #status} of every member that responds in time, by member id. This is not an etcd method. The
     * default implementation reports only this member.
     */
    default void statusOfAll(RequestContext context, ResponseCallback<Map<Long, StatusResponse>> callback) {
        status(
                context,
                StatusRequest.getDefaultInstance(),
                callback.map(own -> Map.of(own.getHeader().getMemberId(), own)));
    }

    /** Returns the backend's free space to the file system. Unlike etcd, a Garboard member keeps serving meanwhile. */
    void defragment(RequestContext context, DefragmentRequest request, ResponseCallback<DefragmentResponse> callback);

    /** Computes a hash over the backend's tables, except {@code meta}. */
    void hash(RequestContext context, HashRequest request, ResponseCallback<HashResponse> callback);

    /** Computes the hash of the key space, which equals etcd's bit for bit. */
    void hashKv(RequestContext context, HashKVRequest request, ResponseCallback<HashKVResponse> callback);

    /**
     * Streams a snapshot of the current state in etcd's file format, for a client to save.
     *
     * @param onReady called on any thread when there is something to poll
     */
    SnapshotStream snapshot(RequestContext context, Runnable onReady);

    /** Transfers the leadership, if this member is the leader. */
    void moveLeader(RequestContext context, MoveLeaderRequest request, ResponseCallback<MoveLeaderResponse> callback);

    void downgrade(RequestContext context, DowngradeRequest request, ResponseCallback<DowngradeResponse> callback);
}
