package io.garboard.bench.load;

import io.garboard.bench.wire.CallListener;
import io.garboard.bench.wire.GrpcClient;
import io.garboard.bench.wire.Guard;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a fixed number of unary calls in flight: each slot sends its next request when its last one completes.
 *
 * <p>One thread does everything, so latencies include the client's own queueing. The reports show the client's CPU time
 * beside the server's.
 */
public final class ClosedLoop implements CallListener, AutoCloseable {

    private static final long POLL_MILLIS = 1000;
    private static final long RESPONSE_TIMEOUT_NANOS = 120_000_000_000L;

    private final GrpcClient client;
    private final int slots;
    private final Requests requests;
    private final long[] sentNanos;
    private final boolean[] responded;
    private final Histogram latencies = Latencies.histogram();
    private long completed;
    private long budget;
    private long open;
    private long startNanos;
    private boolean recording;
    private @Nullable String failure;

    /** Opens the connections, spread over the servers. The {@code slots} concurrent calls share them evenly. */
    public ClosedLoop(
            List<InetSocketAddress> servers,
            @Nullable SSLContext tls,
            @Nullable String token,
            int connections,
            int slots,
            Requests requests,
            Guard guard)
            throws IOException {
        this.client =
                new GrpcClient(servers, tls, token, Math.max(1, Math.min(connections, slots)), this).guardedBy(guard);
        this.slots = slots;
        this.requests = requests;
        this.sentNanos = new long[slots];
        this.responded = new boolean[slots];
    }

    /** Runs {@code operations} calls without recording them. */
    public void warmUp(long operations) throws IOException {
        recording = false;
        fill(operations);
        while (open > 0) {
            step(POLL_MILLIS);
        }
    }

    /** Sends calls for {@code durationNanos}, waits for those in flight, and returns the measurements. */
    public LoadResult run(long durationNanos) throws IOException {
        begin();
        finish(System.nanoTime() + durationNanos);
        return result();
    }

    /** Starts recording a run that the caller drives by {@link #step}, and ends by {@link #finish}. */
    public void begin() {
        beginOperations(Long.MAX_VALUE);
    }

    /** Starts recording a run of {@code operations} calls, which the caller drives by {@link #step}. */
    public void beginOperations(long operations) {
        recording = true;
        completed = 0;
        latencies.reset();
        startNanos = System.nanoTime();
        fill(operations);
    }

    /** Returns whether no call is in flight. */
    public boolean isIdle() {
        return open == 0;
    }

    /** Sends queued requests, waits up to {@code timeoutMillis} for responses, and sends the next requests. */
    public void step(long timeoutMillis) throws IOException {
        client.poll(timeoutMillis);
        if (failure != null) {
            throw new IOException(failure);
        }
    }

    /** Continues the current run until the deadline, then waits for the calls in flight. */
    public void finish(long deadlineNanos) throws IOException {
        long timeout = Math.max(deadlineNanos, System.nanoTime()) + RESPONSE_TIMEOUT_NANOS;
        while (open > 0) {
            long now = System.nanoTime();
            if (now >= deadlineNanos) {
                budget = 0;
            }
            if (now >= timeout) {
                throw new IOException(open + " calls got no response within two minutes");
            }
            step(Math.min(POLL_MILLIS, Math.max(1, (deadlineNanos - now) / 1_000_000)));
        }
    }

    public LoadResult result() {
        return LoadResult.of(completed, System.nanoTime() - startNanos, latencies);
    }

    private void fill(long operations) {
        budget = operations;
        for (int slot = 0; slot < slots && budget > 0; slot++) {
            send(slot);
        }
    }

    private void send(int slot) {
        budget--;
        open++;
        responded[slot] = false;
        Request request = requests.next(slot);
        sentNanos[slot] = System.nanoTime();
        client.call(slot % client.connectionCount(), request.method(), slot, request.message());
    }

    @Override
    public void message(int slot, byte[] buffer, int offset, int length) {
        responded[slot] = true;
        requests.onResponse(slot, buffer, offset, length);
    }

    @Override
    public void closed(int slot, int grpcStatus, String grpcMessage) {
        open--;
        if (grpcStatus != 0 || !responded[slot]) {
            failure = "a call failed with status " + grpcStatus + ": " + grpcMessage;
            return;
        }
        if (recording) {
            completed++;
            Latencies.record(latencies, System.nanoTime() - sentNanos[slot]);
        }
        if (budget > 0) {
            send(slot);
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
