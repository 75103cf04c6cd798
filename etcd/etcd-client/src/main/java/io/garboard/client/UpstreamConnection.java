package io.garboard.client;

import com.google.protobuf.MessageLite;
import io.garboard.core.task.HeapShare;
import io.grpc.MethodDescriptor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection to one member, and the calls on it. It is never reconnected: {@link UpstreamEndpoints} makes a new one,
 * with no backoff and with current addresses and certificates. Confined to its event loop.
 */
interface UpstreamConnection {
    int CONNECT_MILLIS = 3_000;

    /** Bounds the responses that one slow reader leaves in memory. */
    int STREAM_WINDOW_BYTES = 1 << 20;

    /** The window of a client's watch stream. Hundreds of full ones fit into the {@link WatchBudget}. */
    int WATCH_WINDOW_BYTES = (int) Math.min(STREAM_WINDOW_BYTES, HeapShare.usableBytes() / 2048);

    /** Time for open calls after a GOAWAY: watches never end by themselves. */
    long DRAIN_SECONDS = 10;

    int HEADERS_BYTES_MAX = 64 << 10;

    String GATEWAY_HEADER = "grpcgateway-accept";

    /**
     * What a call begins with.
     *
     * @param token of the user who calls; null for none
     * @param own whether the proxy itself asks: then in the name of its own user, if it has one
     * @param timeoutNanos {@link Long#MAX_VALUE} for none
     * @param last whether no further request follows
     * @param client the common name of the proxy's client, empty if it has none; null if this process is the client
     * @param asGateway whether it is marked as from etcd's gateway, whose certificate names no user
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

        /** See {@link CertificateGuard}. */
        Opening guarded(@Nullable String otherToken, boolean marked) {
            return new Opening(method, otherToken, own, timeoutNanos, request, last, client, marked);
        }
        /** The value of {@code grpc-timeout}, which has at most eight digits. */
        String timeoutHeader() {
            return Math.min(99_999_999, timeoutNanos / 1_000_000 + 1) + "m";
        }

        /** The same in the name of this token's user. */
        Opening by(@Nullable String token) {
            return new Opening(method, token, false, timeoutNanos, request, last);
        }
    }

    boolean isUsable();

    /** Whether the server's stream limit is reached. A further call would wait behind watches that never end. */
    boolean isFull();

    /** Starts a call. {@code opened} gets it once the request is on its way, before any response */
    void call(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened);

    /** Ends the calls that further requests may come for. */
    void endStreams(String why);

    /** Idempotent. */
    void close(String why);
}
