package io.garboard.core.service;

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

/** etcd's Cluster service. No method blocks; all may be called from any thread. */
public interface ClusterService {

    void memberList(RequestContext context, MemberListRequest request, ResponseCallback<MemberListResponse> callback);

    /** Adds a voter or a learner. The member gets a new id, even if its URLs were used before. */
    void memberAdd(RequestContext context, MemberAddRequest request, ResponseCallback<MemberAddResponse> callback);

    void memberRemove(
            RequestContext context, MemberRemoveRequest request, ResponseCallback<MemberRemoveResponse> callback);

    void memberUpdate(
            RequestContext context, MemberUpdateRequest request, ResponseCallback<MemberUpdateResponse> callback);

    /** Makes a learner a voter. Fails unless the learner already has nearly all of the log. */
    void memberPromote(
            RequestContext context, MemberPromoteRequest request, ResponseCallback<MemberPromoteResponse> callback);
}
