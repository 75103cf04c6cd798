package io.garboard.core.service;

import io.garboard.core.row.AnswerBuffer;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;

/**
 * etcd's KV service. Requests have passed the proxy's checks of their form (keys given, operations counted, sizes);
 * everything that depends on the state is checked here. No method blocks; all may be called from any thread.
 */
public interface KvService {

    /** Reads. Linearizable unless {@code request.getSerializable()}. */
    void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback);

    /**
     * The same for an answer that may be long: rows that go out as they are stored are put into {@code buffer}, from the
     * thread that reads and before the callback is called. What the buffer holds and then the response, encoded one behind
     * the other, are one message on the wire: the answer.
     */
    default void range(
            RequestContext context,
            RangeRequest request,
            AnswerBuffer buffer,
            ResponseCallback<RangeResponse> callback) {
        range(context, request, callback);
    }

    /** Whether each page of a range costs a walk to the range's end, as in etcd. */
    default boolean countsByScanning() {
        return false;
    }

    /** Whether reading it page by page gives the same rows. */
    static boolean isPageable(RangeRequest range) {
        return hasNaturalOrder(range) && range.getSortTarget() == RangeRequest.SortTarget.KEY && !hasFilters(range);
    }

    /** Whether it asks for no order, or for that of the keys. */
    static boolean hasNaturalOrder(RangeRequest range) {
        return range.getSortOrder() == RangeRequest.SortOrder.NONE
                || (range.getSortOrder() == RangeRequest.SortOrder.ASCEND
                        && range.getSortTarget() == RangeRequest.SortTarget.KEY);
    }

    static boolean hasFilters(RangeRequest range) {
        return range.getMinModRevision() != 0
                || range.getMaxModRevision() != 0
                || range.getMinCreateRevision() != 0
                || range.getMaxCreateRevision() != 0;
    }

    void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback);

    void deleteRange(
            RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback);

    /** A transaction that only reads does not go through the log. */
    void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback);

    /** Whether a transaction consists of ranges only, in both branches. A nested transaction counts as a write. */
    static boolean isReadOnly(TxnRequest request) {
        return request.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
                && request.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
    }

    /** Calls back once history is gone logically, or, if {@code physical}, once its rows are deleted and committed. */
    void compact(RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback);
}
