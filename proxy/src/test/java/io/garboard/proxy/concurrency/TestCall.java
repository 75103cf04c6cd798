package io.garboard.proxy.concurrency;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.core.service.Caller;
import io.garboard.proxy.call.Exchange;
import io.garboard.proxy.call.Methods.Method;
import io.garboard.proxy.transport.ClientConnection;
import io.grpc.Status;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client's call without a network. */
public final class TestCall<O extends MessageLite> implements Exchange.Transport<O> {

    private final EventLoop eventLoop;
    private final ClientConnection connection;
    private final long timeoutNanos;
    private final Exchange<?, O> exchange;

    final List<O> responses = new ArrayList<>();

    /** How it has ended; null while it is open. */
    public @Nullable Status status;

    /** Whether the client takes responses. */
    boolean ready = true;

    private <I extends Message> TestCall(
            Method<I, O> method, I request, EventLoop eventLoop, ClientConnection connection, long timeoutNanos) {
        this.eventLoop = eventLoop;
        this.connection = connection;
        this.timeoutNanos = timeoutNanos;
        Exchange<I, O> made = method.call(this);
        this.exchange = made;
        made.start();
        if (status == null) {
            made.received(request, request.getSerializedSize());
        }
    }

    public static <I extends Message, O extends MessageLite> TestCall<O> open(
            Method<I, O> method, I request, EventLoop eventLoop, ClientConnection connection, long timeoutNanos) {
        return new TestCall<>(method, request, eventLoop, connection, timeoutNanos);
    }

    boolean isOpen() {
        return status == null;
    }

    boolean succeeded() {
        return status != null && status.isOk();
    }

    /** The client hangs up. */
    void giveUp() {
        status = Status.CANCELLED;
        exchange.gone();
    }

    /** The client takes responses again. */
    void takeAgain() {
        ready = true;
        exchange.responseSent();
    }

    O response() {
        return responses.get(0);
    }

    @Override
    public Caller caller() {
        return connection.caller();
    }

    @Override
    public EventLoop eventLoop() {
        return eventLoop;
    }

    @Override
    public @Nullable String header(String name) {
        return null;
    }

    @Override
    public long timeoutNanos() {
        return timeoutNanos;
    }

    @Override
    public ClientConnection connection() {
        return connection;
    }

    @Override
    public void receiveNext() {}

    @Override
    public boolean isReady() {
        return ready;
    }

    @Override
    public @Nullable ResponseBuffer newBuffer() {
        return null;
    }

    @Override
    public int send(O response, @Nullable ResponseBuffer rows) {
        responses.add(response);
        return response.getSerializedSize();
    }

    @Override
    public void send(List<O> several) {
        responses.addAll(several);
    }

    @Override
    public long sizeBytes(O response, @Nullable ResponseBuffer rows) {
        return response.getSerializedSize();
    }

    @Override
    public void end(Status ended) {
        if (status != null) {
            throw new IllegalStateException("ended twice: " + status + ", " + ended);
        }
        status = ended;
    }
}
