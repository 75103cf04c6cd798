package io.garboard.core.service;

import io.garboard.core.row.ResponseBuffer;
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
 * etcd's KV service. The API layer has already validated each request's form (required keys, operation counts, sizes);
 * this service checks everything that depends on the state. Thread-safe; no method blocks.
 */
public interface KvService {

    /** Reads a range, linearizably unless {@code request.getSerializable()}. */
    void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback);

    /**
     * Reads a range whose response may be large. Rows that need no further processing may be written to {@code buffer}
     * instead of the response, on the reading thread and before the callback runs. The complete message on the wire is
     * the buffer's content followed by the encoded response.
     */
    default void range(
            RequestContext context,
            RangeRequest request,
            ResponseBuffer buffer,
            ResponseCallback<RangeResponse> callback) {
        range(context, request, callback);
    }

    /** Whether each page of a range scans to the range's end to count its keys, as in etcd. */
    default boolean countsByScanning() {
        return false;
    }

    /** Whether reading the range page by page returns the same rows as one request. */
    static boolean isPageable(RangeRequest range) {
        return hasNaturalOrder(range) && range.getSortTarget() == RangeRequest.SortTarget.KEY && !hasFilters(range);
    }

    /** Whether the request has no sort order, or sorts by ascending key. */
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

    /** Executes a transaction. A read-only transaction does not go through the Raft log. */
    void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback);

    /** Whether a transaction consists of ranges only, in both branches. A nested transaction counts as a write. */
    static boolean isReadOnly(TxnRequest request) {
        return request.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
                && request.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
    }

    /**
     * Compacts the history. Completes once reads see the compaction or, if the request is {@code physical}, once the
     * rows are deleted and the backend has committed that.
     */
    void compact(RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback);
}
