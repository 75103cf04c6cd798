package io.garboard.client;

import io.garboard.core.service.MaintenanceService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.SnapshotStream;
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
import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.MoveLeaderRequest;
import io.garboard.etcd.rpc.MoveLeaderResponse;
import io.garboard.etcd.rpc.StatusRequest;
import io.garboard.etcd.rpc.StatusResponse;

/** The upstream's Maintenance service: of the member that is asked at the moment. */
final class UpstreamMaintenance implements MaintenanceService {

    private static final EtcdMethod<AlarmRequest, AlarmResponse> ALARM =
            EtcdMethod.changes(MaintenanceGrpc.getAlarmMethod(), AlarmResponse.parser());
    private static final EtcdMethod<DefragmentRequest, DefragmentResponse> DEFRAGMENT =
            EtcdMethod.changes(MaintenanceGrpc.getDefragmentMethod(), DefragmentResponse.parser());
    private static final EtcdMethod<HashRequest, HashResponse> HASH =
            EtcdMethod.local(MaintenanceGrpc.getHashMethod(), HashResponse.parser());
    private static final EtcdMethod<HashKVRequest, HashKVResponse> HASH_KV =
            EtcdMethod.local(MaintenanceGrpc.getHashKVMethod(), HashKVResponse.parser());
    private static final EtcdMethod<MoveLeaderRequest, MoveLeaderResponse> MOVE_LEADER =
            EtcdMethod.changes(MaintenanceGrpc.getMoveLeaderMethod(), MoveLeaderResponse.parser());
    private static final EtcdMethod<DowngradeRequest, DowngradeResponse> DOWNGRADE =
            EtcdMethod.changes(MaintenanceGrpc.getDowngradeMethod(), DowngradeResponse.parser());

    private final UpstreamCalls calls;
    private final UpstreamSuccession clusters;

    UpstreamMaintenance(UpstreamCalls calls, UpstreamSuccession clusters) {
        this.calls = calls;
        this.clusters = clusters;
    }

    @Override
    public void status(RequestContext context, StatusRequest request, ResponseCallback<StatusResponse> callback) {
        calls.call(UpstreamMonitor.STATUS, context, request, callback);
    }

    @Override
    public SnapshotStream snapshot(RequestContext context, Runnable onReady) {
        return new UpstreamSnapshot(clusters.inUse(), context, onReady);
    }

    @Override
    public void alarm(RequestContext context, AlarmRequest request, ResponseCallback<AlarmResponse> callback) {
        calls.call(ALARM, context, request, callback);
    }

    @Override
    public void defragment(
            RequestContext context, DefragmentRequest request, ResponseCallback<DefragmentResponse> callback) {
        calls.call(DEFRAGMENT, context, request, callback);
    }

    @Override
    public void hash(RequestContext context, HashRequest request, ResponseCallback<HashResponse> callback) {
        calls.call(HASH, context, request, callback);
    }

    @Override
    public void hashKv(RequestContext context, HashKVRequest request, ResponseCallback<HashKVResponse> callback) {
        calls.call(HASH_KV, context, request, callback);
    }

    @Override
    public void moveLeader(
            RequestContext context, MoveLeaderRequest request, ResponseCallback<MoveLeaderResponse> callback) {
        calls.call(MOVE_LEADER, context, request, callback);
    }

    @Override
    public void downgrade(
            RequestContext context, DowngradeRequest request, ResponseCallback<DowngradeResponse> callback) {
        calls.call(DOWNGRADE, context, request, callback);
    }
}
