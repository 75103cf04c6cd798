package io.garboard.client;

import io.garboard.core.service.ClusterService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.ClusterGrpc;
import io.garboard.etcd.rpc.MemberAddRequest;
import io.garboard.etcd.rpc.MemberAddResponse;
import io.garboard.etcd.rpc.MemberListRequest;
import io.garboard.etcd.rpc.MemberListResponse;
import io.garboard.etcd.rpc.MemberPromoteRequest;
import io.garboard.etcd.rpc.MemberPromoteResponse;
import io.garboard.etcd.rpc.MemberRemoveRequest;
import io.garboard.etcd.rpc.MemberRemoveResponse;
import io.garboard.etcd.rpc.MemberUpdateRequest;
import io.garboard.etcd.rpc.MemberUpdateResponse;

/** The upstream's Cluster service: the members are its own, with their own addresses. */
final class UpstreamCluster implements ClusterService {

    private static final EtcdMethod<MemberListRequest, MemberListResponse> MEMBER_LIST =
            EtcdMethod.reads(ClusterGrpc.getMemberListMethod(), MemberListResponse.parser());
    private static final EtcdMethod<MemberAddRequest, MemberAddResponse> MEMBER_ADD =
            EtcdMethod.changes(ClusterGrpc.getMemberAddMethod(), MemberAddResponse.parser());
    private static final EtcdMethod<MemberRemoveRequest, MemberRemoveResponse> MEMBER_REMOVE =
            EtcdMethod.changes(ClusterGrpc.getMemberRemoveMethod(), MemberRemoveResponse.parser());
    private static final EtcdMethod<MemberUpdateRequest, MemberUpdateResponse> MEMBER_UPDATE =
            EtcdMethod.changes(ClusterGrpc.getMemberUpdateMethod(), MemberUpdateResponse.parser());
    private static final EtcdMethod<MemberPromoteRequest, MemberPromoteResponse> MEMBER_PROMOTE =
            EtcdMethod.changes(ClusterGrpc.getMemberPromoteMethod(), MemberPromoteResponse.parser());

    private final UpstreamCalls calls;

    UpstreamCluster(UpstreamCalls calls) {
        this.calls = calls;
    }

    @Override
    public void memberList(
            RequestContext context, MemberListRequest request, ResponseCallback<MemberListResponse> callback) {
        calls.call(MEMBER_LIST, context, request, callback);
    }

    @Override
    public void memberAdd(
            RequestContext context, MemberAddRequest request, ResponseCallback<MemberAddResponse> callback) {
        calls.call(MEMBER_ADD, context, request, callback);
    }

    @Override
    public void memberRemove(
            RequestContext context, MemberRemoveRequest request, ResponseCallback<MemberRemoveResponse> callback) {
        calls.call(MEMBER_REMOVE, context, request, callback);
    }

    @Override
    public void memberUpdate(
            RequestContext context, MemberUpdateRequest request, ResponseCallback<MemberUpdateResponse> callback) {
        calls.call(MEMBER_UPDATE, context, request, callback);
    }

    @Override
    public void memberPromote(
            RequestContext context, MemberPromoteRequest request, ResponseCallback<MemberPromoteResponse> callback) {
        calls.call(MEMBER_PROMOTE, context, request, callback);
    }
}
