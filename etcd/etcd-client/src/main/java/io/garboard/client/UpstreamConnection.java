package io.garboard.client;

import com.google.protobuf.MessageLite;
import io.garboard.core.task.HeapLimit;
import io.grpc.MethodDescriptor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection to one member, and the calls on it. It is never reconnected: {@link UpstreamEndpoints} makes a new one,
 * with no backoff and with current addresses and certificates. Confined to its event loop.
 */
interface UpstreamConnection {
    int CONNECT_MILLIS = 3_000;

    /** The HTTP/2 receive window per stream, which bounds the responses that a slow reader leaves in memory. */
    int STREAM_WINDOW_BYTES = 1 << 20;

    /** The receive window of a client's watch on a {@link DirectConnection}. Hundreds fit into the watch budget. */
    int WATCH_WINDOW_BYTES = (int) Math.min(STREAM_WINDOW_BYTES, HeapLimit.UPSTREAM_WATCH_WINDOW.value());

    /** How long open calls may continue after a GOAWAY. A limit is needed because watches never end. */
    long DRAIN_SECONDS = 10;

    int HEADERS_BYTES_MAX = 64 << 10;

    String GATEWAY_HEADER = "grpcgateway-accept";

    /**
     * The parameters that start a call, including its first request.
     *
     * @param token the caller's auth token; null for none
     * @param own whether this is the proxy's own call, which is made as the proxy's user if it has one
     * @param timeoutNanos {@link Long#MAX_VALUE} for none
     * @param last whether no further request follows
     * @param client the common name of the proxy's client, empty if it has none; null if this process is the client
     * @param asGateway whether to send the gRPC gateway's header, which makes etcd ignore the certificate's common name
     */
    record Opening(
            MethodDescriptor<MessageLite, byte[]> method,
            @Nullable String token,
            boolean own,
            long timeoutNanos,
            MessageLite request,
            boolean last,
            @Nullable String client,
            boolean asGateway) {

        Opening(
                MethodDescriptor<MessageLite, byte[]> method,
                @Nullable String token,
                boolean own,
                long timeoutNanos,
                MessageLite request,
                boolean last) {
            this(method, token, own, timeoutNanos, request, last, null, false);
        }

        Opening guarded(@Nullable String otherToken, boolean marked) {
            return new Opening(method, otherToken, own, timeoutNanos, request, last, client, marked);
        }
        /** The value of {@code grpc-timeout}, which has at most eight digits. */
        String timeoutHeader() {
            return Math.min(99_999_999, timeoutNanos / 1_000_000 + 1) + "m";
        }

        /** Returns a copy that carries the given token and needs no further login. */
        Opening withToken(@Nullable String token) {
            return new Opening(method, token, false, timeoutNanos, request, last);
        }
    }

    boolean isUsable();

    /** Whether the server's stream limit is reached. A further call would wait behind watches that never end. */
    boolean isFull();

    /**
     * Starts a call. {@code opened} receives it before the first response, but may not run if there is none.
     *
     * @param ifFull runs instead of the call if the handshake reveals a stream limit that leaves no room for it
     */
    void call(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened, Runnable ifFull);

    /** Fails all client-streaming calls, such as watches, with UNAVAILABLE. Other calls continue. */
    void endStreams(String why);

    /** Closes the connection, which fails its open calls. Idempotent. */
    void close(String why);
}
