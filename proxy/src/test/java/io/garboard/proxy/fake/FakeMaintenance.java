package io.garboard.proxy.fake;

import io.garboard.core.error.EtcdError;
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
import io.garboard.etcd.rpc.MoveLeaderRequest;
import io.garboard.etcd.rpc.MoveLeaderResponse;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.garboard.etcd.rpc.StatusRequest;
import io.garboard.etcd.rpc.StatusResponse;
import org.jspecify.annotations.Nullable;

/** Answers with headers and little else. */
public final class FakeMaintenance implements MaintenanceService {

    private final FakeMember member;

    /** If set, why nobody is told the status. */
    public volatile @Nullable EtcdError statusRefusal;

    FakeMaintenance(FakeMember member) {
        this.member = member;
    }

    @Override
    public void alarm(RequestContext context, AlarmRequest request, ResponseCallback<AlarmResponse> callback) {
        callback.succeed(AlarmResponse.newBuilder()
                .setHeader(member.header())
                .addAllAlarms(member.raised)
                .build());
    }

    @Override
    public void status(RequestContext context, StatusRequest request, ResponseCallback<StatusResponse> callback) {
        EtcdError refusal = member.lacksToken(context) ? EtcdError.USER_EMPTY : statusRefusal;
        if (refusal != null) {
            callback.fail(refusal);
            return;
        }
        callback.succeed(StatusResponse.newBuilder()
                .setHeader(member.header())
                .setVersion("3.7.1")
                .setLeader(FakeMember.MEMBER_ID)
                .setRaftTerm(2)
                .setRaftIndex(12)
                .setRaftAppliedIndex(11)
                .build());
    }

    @Override
    public void defragment(
            RequestContext context, DefragmentRequest request, ResponseCallback<DefragmentResponse> callback) {
        callback.succeed(
                DefragmentResponse.newBuilder().setHeader(member.header()).build());
    }

    @Override
    public void hash(RequestContext context, HashRequest request, ResponseCallback<HashResponse> callback) {
        callback.succeed(HashResponse.newBuilder().setHeader(member.header()).build());
    }

    @Override
    public void hashKv(RequestContext context, HashKVRequest request, ResponseCallback<HashKVResponse> callback) {
        callback.succeed(HashKVResponse.newBuilder().setHeader(member.header()).build());
    }

    /** Nothing, and that is all. */
    @Override
    public SnapshotStream snapshot(RequestContext context, Runnable onReady) {
        return new SnapshotStream() {
            @Override
            public @Nullable SnapshotResponse poll() {
                return null;
            }

            @Override
            public long revision() {
                return 1;
            }

            @Override
            public boolean isComplete() {
                return true;
            }

            @Override
            public @Nullable EtcdError failure() {
                return null;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void moveLeader(
            RequestContext context, MoveLeaderRequest request, ResponseCallback<MoveLeaderResponse> callback) {
        callback.fail(EtcdError.BAD_LEADER_TRANSFEREE);
    }

    @Override
    public void downgrade(
            RequestContext context, DowngradeRequest request, ResponseCallback<DowngradeResponse> callback) {
        callback.fail(EtcdError.INVALID_DOWNGRADE_TARGET);
    }
}
