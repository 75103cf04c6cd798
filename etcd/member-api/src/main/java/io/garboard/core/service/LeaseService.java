package io.garboard.core.service;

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

/** etcd's Lease service. No method blocks; all may be called from any thread. */
public interface LeaseService {

    void grant(RequestContext context, LeaseGrantRequest request, ResponseCallback<LeaseGrantResponse> callback);

    void revoke(RequestContext context, LeaseRevokeRequest request, ResponseCallback<LeaseRevokeResponse> callback);

    /** Renews a lease. For an unknown lease the response has a TTL of 0, instead of an error. */
    void keepAlive(
            RequestContext context, LeaseKeepAliveRequest request, ResponseCallback<LeaseKeepAliveResponse> callback);

    /** Reports a lease's remaining time. For an unknown lease the response has a TTL of -1, instead of an error. */
    void timeToLive(
            RequestContext context, LeaseTimeToLiveRequest request, ResponseCallback<LeaseTimeToLiveResponse> callback);

    void leases(RequestContext context, LeaseLeasesRequest request, ResponseCallback<LeaseLeasesResponse> callback);
}
