package io.garboard.proxy.api;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.wire.WatchResponse;
import io.garboard.proxy.call.GrpcErrors;
import io.garboard.proxy.call.PolledExchange;
import io.garboard.proxy.metrics.WatchSendMetrics;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

final class WatchExchange extends PolledExchange<WatchRequest, WatchResponse> {

    private final WatchService watch;
    private final WatchSendMetrics metrics;
    private final FanOutPace pace = new FanOutPace();
    private @Nullable WatchStream stream;
    private @Nullable WatchResponse held;
    private boolean paused;
    private boolean requestsPaused;

    WatchExchange(Opening<WatchResponse> opening, WatchService watch, WatchSendMetrics metrics) {
        super(opening);
        this.watch = watch;
        this.metrics = metrics;
    }

    @Override
    protected void admitted() {
        stream = watch.open(context(), this::schedulePump);
    }

    @Override
    protected @Nullable WatchResponse poll() {
        if (stream == null || paused) {
            return null;
        }

        WatchResponse next = held;
        if (next != null) {
            held = null;
            return next;
        }
        next = stream.poll();
        if (next == null) {
            pace.drained(System.nanoTime());
            return null;
        }
        if (next.getCanceled()) {
            auditCancellation(next.getCancelReason());
        }
        long pauseMillis = pace.pauseMillis(next, System.nanoTime());
        if (pauseMillis == 0) {
            return next;
        }
        held = next;
        paused = true;
        later(pauseMillis, () -> {
            paused = false;
            schedulePump();
        });
        return null;
    }

    @Override
    protected long nextResponseBytes() {
        if (held != null) {
            return held.getSerializedSize();
        }
        return stream == null ? 0 : stream.nextResponseBytes();
    }

    @Override
    protected boolean holdsRest() {
        return stream != null && stream.holdsFragments();
    }

    @Override
    protected void awakened() {
        if (requestsPaused && stream != null && stream.acceptsRequests()) {
            requestsPaused = false;
            receiveNext();
        }
    }

    @Override
    protected void sent(WatchResponse response, long nanos) {
        metrics.sent(response, nanos);
    }

    @Override
    protected @Nullable Status ending() {
        EtcdError end = stream == null || held != null ? null : stream.ended();
        return end == null ? null : GrpcErrors.status(end);
    }

    @Override
    protected void received(WatchRequest request) {
        WatchStream target = stream;
        if (target != null) {
            switch (request.getRequestUnionCase()) {
                case CREATE_REQUEST -> target.create(request.getCreateRequest());
                case CANCEL_REQUEST -> target.cancel(request.getCancelRequest().getWatchId());
                case PROGRESS_REQUEST -> target.requestProgress();
                case REQUESTUNION_NOT_SET -> {
                    // As in etcd, an unknown request type is ignored and does not end the stream.
                }
            }
        }
        requestsPaused = target != null && !target.acceptsRequests();
        if (!requestsPaused) {
            receiveNext();
        }
    }

    @Override
    protected void closed() {
        if (stream != null) {
            stream.close();
            stream = null;
        }
    }
}
