package io.garboard.console.traffic;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.row.AnswerBuffer;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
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
import java.util.stream.Stream;

/** A KV service whose requests are counted while somebody wants to know. Any thread. */
public final class MeteredKv implements KvService {

    private final KvService inner;
    private final TrafficMonitor traffic;

    public MeteredKv(KvService inner, TrafficMonitor traffic) {
        this.inner = inner;
        this.traffic = traffic;
    }

    private <T> ResponseCallback<T> counted(
            RequestContext context, String operation, ByteString key, ResponseCallback<T> callback) {
        TrafficMonitor.Period period = traffic.wanted();
        return period == null
                ? callback
                : new CountedCallback<>(callback, period, context, operation, key, traffic.nanoTime());
    }

    private final class CountedCallback<T> implements ResponseCallback<T> {
        private final ResponseCallback<T> inner;
        private final TrafficMonitor.Period period;
        private final RequestContext context;
        private final String operation;
        private final ByteString key;
        private final long startedNanos;

        CountedCallback(
                ResponseCallback<T> inner,
                TrafficMonitor.Period period,
                RequestContext context,
                String operation,
                ByteString key,
                long startedNanos) {
            this.inner = inner;
            this.period = period;
            this.context = context;
            this.operation = operation;
            this.key = key;
            this.startedNanos = startedNanos;
        }

        private void count() {
            traffic.count(period, context, operation, key, startedNanos);
        }

        @Override
        public void succeed(T response) {
            inner.succeed(response);
            count();
        }

        @Override
        public void fail(EtcdError error) {
            inner.fail(error);
            count();
        }

        @Override
        public void fail(EtcdError error, String text) {
            inner.fail(error, text);
            count();
        }

        @Override
        public void execute(Runnable task) {
            inner.execute(task);
        }
    }

    @Override
    public void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
        inner.range(context, request, counted(context, operationOf(request), request.getKey(), callback));
    }

    @Override
    public void range(
            RequestContext context,
            RangeRequest request,
            AnswerBuffer buffer,
            ResponseCallback<RangeResponse> callback) {
        inner.range(context, request, buffer, counted(context, operationOf(request), request.getKey(), callback));
    }

    private static String operationOf(RangeRequest request) {
        return request.getCountOnly() ? "count" : request.getRangeEnd().isEmpty() ? "get" : "list";
    }

    @Override
    public void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback) {
        inner.put(context, request, counted(context, "put", request.getKey(), callback));
    }

    @Override
    public void deleteRange(
            RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
        inner.deleteRange(context, request, counted(context, "delete", request.getKey(), callback));
    }

    @Override
    public void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
        inner.txn(
                context,
                request,
                traffic.isIdle()
                        ? callback
                        : counted(
                                context,
                                KvService.isReadOnly(request) ? "txn-read" : "txn-write",
                                firstKey(request),
                                callback));
    }

    /** An API server's transactions are about one object. */
    private static ByteString firstKey(TxnRequest request) {
        if (request.getCompareCount() > 0) {
            return request.getCompare(0).getKey();
        }
        return Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
                .findFirst()
                .map(MeteredKv::keyOf)
                .orElse(ByteString.EMPTY);
    }

    private static ByteString keyOf(RequestOp op) {
        return switch (op.getRequestCase()) {
            case REQUEST_RANGE -> op.getRequestRange().getKey();
            case REQUEST_PUT -> op.getRequestPut().getKey();
            case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange().getKey();
            case REQUEST_TXN, REQUEST_NOT_SET -> ByteString.EMPTY;
        };
    }

    @Override
    public boolean countsByScanning() {
        return inner.countsByScanning();
    }

    @Override
    public void compact(
            RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback) {
        inner.compact(context, request, callback);
    }
}
