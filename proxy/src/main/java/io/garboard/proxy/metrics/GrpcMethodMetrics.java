package io.garboard.proxy.metrics;

import io.grpc.Status;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** The counters of one gRPC method. Thread-safe. */
public final class GrpcMethodMetrics {

    private final ByteCounts bytes;
    private final LongAdder started = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder sent = new LongAdder();
    private final LongAdder receiveFailures = new LongAdder();
    private final LongAdder[] handled = new LongAdder[Status.Code.values().length];
    private final @Nullable LatencyRecorder latency;

    GrpcMethodMetrics(ByteCounts bytes, @Nullable LatencyRecorder latency) {
        this.bytes = bytes;
        this.latency = latency;
        for (int i = 0; i < handled.length; i++) {
            handled[i] = new LongAdder();
        }
    }

    /** Records a call's duration. Used only with {@code --metrics=extensive}. */
    @FunctionalInterface
    interface LatencyRecorder {
        void recordNanos(long nanos);
    }

    /** The total message bytes of all methods, excluding gRPC's frame headers. */
    static final class ByteCounts {
        final LongAdder received = new LongAdder();
        final LongAdder sent = new LongAdder();
    }

    /** Counts a started call, and returns the start time to pass to {@link #callEnded}. */
    public long callStarted() {
        started.increment();
        return System.nanoTime();
    }

    public void callEnded(Status.Code code, long startedNanos) {
        handled[code.value()].increment();
        if (latency != null) {
            latency.recordNanos(System.nanoTime() - startedNanos);
        }
    }

    public void messageReceived(int sizeBytes) {
        received.increment();
        bytes.received.add(sizeBytes);
    }

    public void messageSent(int sizeBytes) {
        sent.increment();
        bytes.sent.add(sizeBytes);
    }

    public void receiveFailed() {
        receiveFailures.increment();
    }

    long receiveFailures() {
        return receiveFailures.sum();
    }

    long started() {
        return started.sum();
    }

    long received() {
        return received.sum();
    }

    long sent() {
        return sent.sum();
    }

    long handled(Status.Code code) {
        return handled[code.value()].sum();
    }
}
