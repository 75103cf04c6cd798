package io.garboard.simulation.keys;

import io.garboard.core.error.EtcdError;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.core.service.KvService;
import io.garboard.core.service.LeaseService;
import io.garboard.core.service.Member;
import io.garboard.core.service.MemberView;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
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
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** One process's connection to the store. Responses arrive at once, except those of reads that a test holds back. */
final class StoreClient implements KvService, LeaseService {
    /** How long the response to a read that starts now is under way. */
    long readDelayMillis;

    private final Store store;
    private final ProcessTasks tasks;
    private final int requestBytesMax;

    StoreClient(Store store, ProcessTasks tasks, int requestBytesMax) {
        this.store = store;
        this.tasks = tasks;
        this.requestBytesMax = requestBytesMax;
    }

    Member member() {
        return new MemberView(store.member, this, store.member.watch(), this);
    }

    private <T> void read(Consumer<ResponseCallback<T>> request, ResponseCallback<T> callback) {
        CompletableFuture<T> response = store.call(request);
        if (readDelayMillis == 0) {
            Store.deliver(response, callback);
        } else {
            tasks.after(readDelayMillis, () -> Store.deliver(response, callback));
        }
    }

    @Override
    public void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
        read(done -> store.member.kv().range(context, request, done), callback);
    }

    @Override
    public void range(
            RequestContext context,
            RangeRequest request,
            ResponseBuffer buffer,
            ResponseCallback<RangeResponse> callback) {
        read(done -> store.member.kv().range(context, request, buffer, done), callback);
    }

    @Override
    public void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback) {
        store.call(done -> store.member.kv().put(context, request, done), callback);
    }

    @Override
    public void deleteRange(
            RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
        store.call(done -> store.member.kv().deleteRange(context, request, done), callback);
    }

    @Override
    public void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
        if (request.getSerializedSize() > requestBytesMax) {
            callback.fail(EtcdError.REQUEST_TOO_LARGE);
        } else {
            read(done -> store.member.kv().txn(context, request, done), callback);
        }
    }

    @Override
    public void compact(
            RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback) {
        throw new AssertionError("only the operator compacts");
    }

    @Override
    public void grant(
            RequestContext context, LeaseGrantRequest request, ResponseCallback<LeaseGrantResponse> callback) {
        store.call(done -> store.member.lease().grant(context, request, done), callback);
    }

    @Override
    public void revoke(
            RequestContext context, LeaseRevokeRequest request, ResponseCallback<LeaseRevokeResponse> callback) {
        store.call(done -> store.member.lease().revoke(context, request, done), callback);
    }

    @Override
    public void keepAlive(
            RequestContext context, LeaseKeepAliveRequest request, ResponseCallback<LeaseKeepAliveResponse> callback) {
        store.call(done -> store.member.lease().keepAlive(context, request, done), callback);
    }

    @Override
    public void timeToLive(
            RequestContext context,
            LeaseTimeToLiveRequest request,
            ResponseCallback<LeaseTimeToLiveResponse> callback) {
        store.call(done -> store.member.lease().timeToLive(context, request, done), callback);
    }

    @Override
    public void leases(
            RequestContext context, LeaseLeasesRequest request, ResponseCallback<LeaseLeasesResponse> callback) {
        store.call(done -> store.member.lease().leases(context, request, done), callback);
    }
}
