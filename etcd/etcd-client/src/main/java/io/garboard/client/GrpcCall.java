package io.garboard.client;

import com.google.protobuf.MessageLite;
import io.garboard.client.UpstreamConnection.Opening;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

final class GrpcCall extends ClientCall.Listener<byte[]> implements UpstreamCall {

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> TIMEOUT =
            Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER);

    private final GrpcConnection connection;
    private final Opening opening;
    private final UpstreamCall.Listener listener;
    private final ClientCall<MessageLite, byte[]> call;
    private final List<Runnable> unwritten = new ArrayList<>();
    private @Nullable Consumer<UpstreamCall> opened;
    private volatile boolean sent;
    private volatile boolean receivedTrailers;
    private boolean paused;
    private boolean ended;

    GrpcCall(
            GrpcConnection connection,
            Channel channel,
            Opening opening,
            UpstreamCall.Listener listener,
            Consumer<UpstreamCall> opened) {
        this.connection = connection;
        this.opening = opening;
        this.listener = listener;
        this.opened = opened;
        this.call = channel.newCall(
                opening.method(),
                CallOptions.DEFAULT
                        .withMaxInboundMessageSize(listener.messageBytesMax())
                        .withStreamTracerFactory(new Attempts()));
    }

    void start() {
        Metadata headers = new Metadata();
        if (opening.token() != null) {
            headers.put(TOKEN, opening.token());
        }
        if (opening.asGateway()) {
            headers.put(Metadata.Key.of(UpstreamConnection.GATEWAY_HEADER, Metadata.ASCII_STRING_MARSHALLER), "*/*");
        }
        if (opening.timeoutNanos() < Long.MAX_VALUE) {
            // This only informs the server. Callers have their own timers, which end a call with etcd's timeout error.
            headers.put(TIMEOUT, opening.timeoutHeader());
        }
        call.start(this, headers);
        call.request(1);
        send(opening.request(), () -> {});
        if (opening.last() && !ended) {
            call.halfClose();
        }
    }

    @Override
    public void execute(Runnable task) {
        connection.execute(task);
    }

    @Override
    public void send(MessageLite request, Runnable written) {
        if (!ended) {
            call.sendMessage(request);
            unwritten.add(written);
            reportWritten();
        }
    }

    private void reportWritten() {
        if (!unwritten.isEmpty() && call.isReady()) {
            // A callback may send further requests.
            List<Runnable> callbacks = List.copyOf(unwritten);
            unwritten.clear();
            callbacks.forEach(Runnable::run);
        }
    }

    @Override
    public void cancel() {
        if (!ended) {
            ended = true;
            call.cancel("canceled by the caller", null);
        }
    }

    /** Cancels the call and reports {@code status} to the listener. */
    void fail(Status status) {
        if (!ended) {
            cancel();
            listener.ended(status, false);
        }
    }

    @Override
    public void resumeReading() {
        if (!ended && paused && listener.hasRoom()) {
            paused = false;
            call.request(1);
        }
    }

    boolean hasOneRequest() {
        return opening.last();
    }

    @Override
    public void onReady() {
        reportWritten();
        Consumer<UpstreamCall> first = opened;
        opened = null;
        if (first != null && !ended) {
            first.accept(this);
        }
    }

    @Override
    public void onMessage(byte[] message) {
        // grpc-java never calls onReady for a call with a single request, so report the call as opened here.
        onReady();
        if (!ended) {
            listener.message(message);
            paused = !opening.method().getType().serverSendsOneMessage();
            resumeReading();
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        connection.forget(this);
        if (!ended) {
            ended = true;
            boolean isTooLarge = status.getCode() == Status.Code.RESOURCE_EXHAUSTED
                    && listener.messageBytesMax() < Integer.MAX_VALUE;
            listener.ended(receivedTrailers || isTooLarge ? status : connection.toUnavailable(status, sent), !sent);
        }
    }

    /** Tracks whether the latest attempt was sent. grpc-java retries only attempts that the server did not process. */
    private final class Attempts extends ClientStreamTracer.Factory {
        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            sent = false;
            return new ClientStreamTracer() {
                @Override
                public void streamCreated(Attributes transport, Metadata sentHeaders) {
                    sent = true;
                }

                @Override
                public void inboundTrailers(Metadata trailers) {
                    receivedTrailers = true;
                }
            };
        }
    }
}
