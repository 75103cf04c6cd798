package io.garboard.proxy.call;

import com.google.protobuf.MessageLite;
import io.garboard.core.service.KvTarget;
import io.garboard.proxy.metrics.GrpcMethodMetrics;
import io.garboard.proxy.metrics.ResourceMetrics;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** One call's metrics, timed from admission so that a slow upload does not count. Confined to the event loop. */
final class CallMetrics {
    private final GrpcMethodMetrics method;
    private final ResourceMetrics resources;
    private boolean started;
    private long startedNanos;

    /** The operation and key prefix of a KV request; null for other requests. */
    @Nullable
    KvTarget target;

    long receivedBytes;
    long sentBytes;

    /** The time that the request waited in the connection's queue before the member got it. */
    long queuedNanos;

    CallMetrics(GrpcMethodMetrics method, ResourceMetrics resources) {
        this.method = method;
        this.resources = resources;
    }

    void start() {
        startedNanos = method.callStarted();
        started = true;
    }

    long startedNanos() {
        return startedNanos;
    }

    void received(MessageLite request, int sizeBytes) {
        method.messageReceived(sizeBytes);
        receivedBytes += sizeBytes;
        target = KvTarget.of(request);
    }

    void dequeued() {
        if (sentBytes == 0) {
            queuedNanos = System.nanoTime() - startedNanos;
        }
    }

    void sent(int sizeBytes) {
        method.messageSent(sizeBytes);
        sentBytes += sizeBytes;
    }

    void end(Status.Code code) {
        if (started) {
            method.callEnded(code, startedNanos);
        }
        if (target != null) {
            resources.count(target, receivedBytes, sentBytes, code == Status.Code.OK);
        }
    }
}
