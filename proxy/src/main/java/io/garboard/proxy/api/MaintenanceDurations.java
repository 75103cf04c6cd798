package io.garboard.proxy.api;

import io.garboard.core.error.EtcdError;
import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.service.MaintenanceService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.DefragmentRequest;
import io.garboard.etcd.rpc.DefragmentResponse;
import io.garboard.etcd.rpc.HashKVRequest;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.etcd.rpc.HashRequest;
import io.garboard.etcd.rpc.HashResponse;
import io.garboard.proxy.metrics.Durations;

/** Records the durations of Hash, HashKV and Defragment calls. Thread-safe. */
record MaintenanceDurations(MaintenanceService maintenance, Durations durations) {

    void hash(RequestContext context, HashRequest request, ResponseCallback<HashResponse> callback) {
        maintenance.hash(context, request, new Timed<>(callback, durations.observer(Durations.Kind.HASH)));
    }

    void hashKv(RequestContext context, HashKVRequest request, ResponseCallback<HashKVResponse> callback) {
        maintenance.hashKv(context, request, new Timed<>(callback, durations.observer(Durations.Kind.HASH_REVISION)));
    }

    void defragment(RequestContext context, DefragmentRequest request, ResponseCallback<DefragmentResponse> callback) {
        durations.defragmentationsInFlight().incrementAndGet();
        DurationObserver ended = nanos -> {
            durations.defragmentationsInFlight().decrementAndGet();
            durations.observer(Durations.Kind.BACKEND_DEFRAG).observeNanos(nanos);
        };
        maintenance.defragment(context, request, new Timed<>(callback, ended));
    }

    private static final class Timed<T> implements ResponseCallback<T> {

        private final ResponseCallback<T> callback;
        private final DurationObserver observer;
        private final long startedNanos = System.nanoTime();

        Timed(ResponseCallback<T> callback, DurationObserver observer) {
            this.callback = callback;
            this.observer = observer;
        }

        @Override
        public void succeed(T response) {
            observer.observeNanos(System.nanoTime() - startedNanos);
            callback.succeed(response);
        }

        @Override
        public void fail(EtcdError error) {
            observer.observeNanos(System.nanoTime() - startedNanos);
            callback.fail(error);
        }

        @Override
        public void fail(EtcdError error, String text) {
            observer.observeNanos(System.nanoTime() - startedNanos);
            callback.fail(error, text);
        }
    }
}
