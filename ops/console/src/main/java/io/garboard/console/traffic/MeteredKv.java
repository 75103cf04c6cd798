package io.garboard.console.traffic;

import io.garboard.core.error.EtcdError;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.core.service.KvService;
import io.garboard.core.service.KvTarget;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;
import java.util.Objects;

/** Reports KV requests, except compactions, to the {@link TrafficMonitor} while that is polled. Thread-safe. */
public final class MeteredKv implements KvService {

    private final KvService inner;
    private final TrafficMonitor traffic;

    public MeteredKv(KvService inner, TrafficMonitor traffic) {
        this.inner = inner;
        this.traffic = traffic;
    }

    private <T> ResponseCallback<T> counted(RequestContext context, Object request, ResponseCallback<T> callback) {
        TrafficMonitor.Period period = traffic.sample();
        return period == null
                ? callback
                : new CountedCallback<>(
                        callback, period, context, Objects.requireNonNull(KvTarget.of(request)), traffic.nanoTime());
    }

    private final class CountedCallback<T> implements ResponseCallback<T> {
        private final ResponseCallback<T> inner;
        private final TrafficMonitor.Period period;
        private final RequestContext context;
        private final KvTarget target;
        private final long startedNanos;

        CountedCallback(
                ResponseCallback<T> inner,
                TrafficMonitor.Period period,
                RequestContext context,
                KvTarget target,
                long startedNanos) {
            this.inner = inner;
            this.period = period;
            this.context = context;
            this.target = target;
            this.startedNanos = startedNanos;
        }

        private void count() {
            traffic.count(period, context, target, startedNanos);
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
        inner.range(context, request, counted(context, request, callback));
    }

    @Override
    public void range(
            RequestContext context,
            RangeRequest request,
            ResponseBuffer buffer,
            ResponseCallback<RangeResponse> callback) {
        inner.range(context, request, buffer, counted(context, request, callback));
    }

    @Override
    public void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback) {
        inner.put(context, request, counted(context, request, callback));
    }

    @Override
    public void deleteRange(
            RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
        inner.deleteRange(context, request, counted(context, request, callback));
    }

    @Override
    public void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
        inner.txn(context, request, counted(context, request, callback));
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
