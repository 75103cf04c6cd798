package io.garboard.bench.workload;

import io.garboard.bench.wire.CallListener;
import io.garboard.bench.wire.GrpcClient;
import io.garboard.bench.wire.RpcMethod;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A single call on its own connection, which can run concurrently with the measured load. */
final class OneCall implements CallListener, AutoCloseable {

    private static final long ROUND_MILLIS = 1000;

    private final GrpcClient client;
    private final String methodPath;
    private long receivedBytes;
    private boolean done;
    private @Nullable String failure;

    OneCall(Session session, RpcMethod method, byte[] message) throws IOException {
        this.methodPath = method.path();
        this.client = session.client(1, this);
        client.call(0, method, 0, message);
    }

    /** Makes a call and blocks until it ends. Returns the total size of its response messages, in bytes. */
    static long alone(Session session, RpcMethod method, byte[] message) throws IOException {
        try (OneCall call = new OneCall(session, method, message)) {
            while (!call.pollFor(ROUND_MILLIS)) {
                // Keep polling until the call ends.
            }
            return call.receivedBytes;
        }
    }

    /** Processes pending I/O without blocking, and returns whether the call has ended. */
    boolean poll() throws IOException {
        return pollFor(0);
    }

    private boolean pollFor(long timeoutMillis) throws IOException {
        client.poll(timeoutMillis);
        if (failure != null) {
            throw new IOException(methodPath + " failed: " + failure);
        }
        return done;
    }

    @Override
    public void message(int tag, byte[] buffer, int offset, int length) {
        receivedBytes += length;
    }

    @Override
    public void closed(int tag, int grpcStatus, String grpcMessage) {
        done = true;
        if (grpcStatus != 0) {
            failure = "status " + grpcStatus + ": " + grpcMessage;
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
