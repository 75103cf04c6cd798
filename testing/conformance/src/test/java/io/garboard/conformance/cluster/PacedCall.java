package io.garboard.conformance.cluster;

import io.garboard.conformance.harness.EtcdClient;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A call whose responses are read one at a time, so that a slow reader pushes back on the member. Used by one thread. */
final class PacedCall<I, O> implements AutoCloseable {

    /** A call that neither responds nor ends for this long hangs. Its member may take as long to install a snapshot. */
    private static final Duration PATIENCE = ClusterUnderLoad.TIMEOUT;

    private final MethodDescriptor<I, O> method;
    private final ClientCall<I, O> call;
    private final BlockingQueue<Arrival<O>> arrivals = new LinkedBlockingQueue<>();
    private final Runnable whileWaiting;

    private record Arrival<O>(@Nullable O response, Status status) {}

    /** @param whileWaiting may throw to abandon the call */
    PacedCall(EtcdClient client, MethodDescriptor<I, O> method, I first, Runnable whileWaiting) {
        this.method = method;
        this.whileWaiting = whileWaiting;
        call = client.channel().newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(O response) {
                        arrivals.add(new Arrival<>(response, Status.OK));
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        arrivals.add(new Arrival<>(null, status));
                    }
                },
                new Metadata());
        send(first);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
    }

    void send(I request) {
        call.sendMessage(request);
    }

    /** Returns the next response, or null if the call has ended well. Throws the status of a failed call. */
    @Nullable
    O next() throws InterruptedException {
        call.request(1);
        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        Arrival<O> arrival;
        while ((arrival = arrivals.poll(1, TimeUnit.SECONDS)) == null) {
            whileWaiting.run();
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new AssertionError(method.getFullMethodName() + " hangs");
            }
        }
        if (arrival.status.getCode() == Status.Code.INTERNAL
                && String.valueOf(arrival.status.getDescription()).startsWith("RST_STREAM")) {
            // A member resets the calls that a client leaves unread, and etcd's client then resumes a watch.
            throw Status.UNAVAILABLE
                    .withDescription("the member has reset a slow reader")
                    .asRuntimeException();
        }
        if (!arrival.status.isOk()) {
            throw arrival.status.asRuntimeException();
        }
        return arrival.response;
    }

    @Override
    public void close() {
        call.cancel("done", null);
    }
}
