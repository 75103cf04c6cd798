package io.garboard.proxy.call;

import com.google.protobuf.MessageLite;
import io.garboard.core.error.EtcdError;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.core.service.KvService;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.LeaseLeasesRequest;
import io.garboard.etcd.rpc.LeaseTimeToLiveRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.proxy.transport.ClientConnection;
import io.grpc.Status;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A call with one request and one response. Any thread may complete it through {@link UnaryHandler.Reply}: the result
 * is passed to the event loop in one task, so that the member's own threads neither frame nor write responses.
 */
public final class UnaryExchange<I extends MessageLite, O extends MessageLite> extends Exchange<I, O>
        implements UnaryHandler.Reply<O> {

    private final UnaryHandler<I, O> handler;
    private final String method;
    private final Predicate<I> servedByLearner;
    private @Nullable ResponseBuffer rows;
    /** Whether {@link ActiveCalls} counts this call as in flight. */
    private boolean counted;

    /** The response's size for the slow request log, recorded even if the client has disconnected. */
    private long responseBytes;

    /** Sends the next part of a large response. Set while the previous part is still being written. */
    private @Nullable Runnable nextPart;

    /** The request, if it only reads keys or leases, and so may be repeated. */
    private @Nullable I read;

    UnaryExchange(Opening<O> opening, Predicate<I> servedByLearner, UnaryHandler<I, O> handler) {
        super(opening);
        this.servedByLearner = servedByLearner;
        this.handler = handler;
        this.method = opening.name();
    }

    @Override
    protected void opened() {
        receiveNext();
    }

    @Override
    public void received(I message, int sizeBytes) {
        if (!admit(false, servedByLearner.test(message))) {
            return;
        }
        metrics.received(message, sizeBytes);
        audit(message);
        if (suggestsFailover() && EndpointFailover.covers(method, message)) {
            later(EndpointFailover.PAUSE_MILLIS, () -> end(EndpointFailover.TRY_ANOTHER));
            return;
        }
        if (message instanceof RangeRequest
                || message instanceof LeaseLeasesRequest
                || message instanceof LeaseTimeToLiveRequest
                || (message instanceof TxnRequest txn && KvService.isReadOnly(txn))) {
            read = message;
        }
        counted = true;
        calls().unaryBegins();
        submit(() -> handler.handle(context(), message, this), sizeBytes);
    }

    /** Stops counting a queued request as in flight. A running request counts until the member responds. */
    @Override
    protected void ended() {
        if (!slot.isRunning()) {
            uncount();
        }
    }

    private void uncount() {
        if (counted) {
            counted = false;
            calls().unaryEnds();
        }
    }

    @Override
    public @Nullable ResponseBuffer buffer() {
        rows = newBuffer();
        return rows;
    }

    @Override
    public void succeed(O response) {
        ClientConnection connection = transport.connection();
        long sizeBytes = transport.sizeBytes(response, rows);
        connection.responseCreated(sizeBytes);
        onEventLoop(() -> {
            responseBytes = sizeBytes;
            try {
                if (calls().isStopping() && WatchResumption.isAuthenticate(method)) {
                    // Withhold the token: this member is stopping, and simple tokens do not survive a restart.
                    respond(GrpcErrors.status(EtcdError.STOPPED), null);
                } else if (connection.mayKeep(sizeBytes, context().isProposed())) {
                    respond(Status.OK, response);
                } else if (read != null && isOpen()) {
                    readAgain(read);
                } else {
                    respond(GrpcErrors.status(droppedResponseError(response)), null);
                }
            } finally {
                connection.responseDequeued(sizeBytes);
            }
        });
    }

    /** Drops a response that found no room, and repeats its read once there is some. */
    private void readAgain(I request) {
        if (rows != null) {
            rows.clear();
            rows = null;
        }
        transport.connection().awaitRoomToKeep(() -> laterOnEventLoop(() -> handler.handle(context(), request, this)));
    }

    @Override
    public void succeed(O tail, UnaryHandler.DroppedRows rest) {
        onEventLoop(() -> {
            RowBuffer first = (RowBuffer) Objects.requireNonNull(rows);
            long messageBytes = first.keptBytes() + first.droppedBytes() + tail.getSerializedSize();
            responseBytes = messageBytes;
            if (!isOpen() || messageBytes > Integer.MAX_VALUE) {
                respond(GrpcErrors.answerTooLarge(messageBytes), null);
                return;
            }
            memberResponded();
            rows = null;
            Parts parts = new Parts(tail, rest, first.droppedBytes());
            metrics.sent((int) messageBytes);
            transport.sendPart(first, (int) messageBytes, null);
            parts.awaitClient(parts::read);
        });
    }

    @Override
    protected void ready() {
        Runnable next = nextPart;
        nextPart = null;
        if (next != null) {
            laterOnEventLoop(next);
        }
    }

    /** Sends the rest of a large response message, with only one part in memory at a time. */
    private final class Parts implements ResponseCallback<Boolean> {
        private static final int PADDING_BYTES = 1 << 20;

        private final O tail;
        private final UnaryHandler.DroppedRows source;
        private long leftBytes;

        Parts(O tail, UnaryHandler.DroppedRows source, long leftBytes) {
            this.tail = tail;
            this.source = source;
            this.leftBytes = leftBytes;
        }

        void awaitClient(Runnable next) {
            nextPart = next;
            responseSent();
        }

        void read() {
            if (isOpen()) {
                RowBuffer part = (RowBuffer) Objects.requireNonNull(buffer());
                submit(() -> source.next(part, this), 0);
            }
        }

        @Override
        public void succeed(Boolean last) {
            onEventLoop(() -> {
                RowBuffer part = (RowBuffer) Objects.requireNonNull(rows);
                if (!isOpen() || (last ? part.keptBytes() != leftBytes : part.keptBytes() >= leftBytes)) {
                    fail(EtcdError.UNREACHABLE, "garboard: the range changed while it was sent; read it again");
                    return;
                }
                releaseSlot();
                leftBytes -= part.keptBytes();
                transport.sendPart(part, 0, last ? tail : null);
                if (last) {
                    end(Status.OK);
                } else {
                    awaitClient(this::read);
                }
            });
        }

        @Override
        public void fail(EtcdError error) {
            fail(error, error.text());
        }

        /**
         * Pads the message to its announced length, then ends the call with the error. Go's client would report a
         * truncated message as an internal error, whatever the status.
         */
        @Override
        public void fail(EtcdError error, String text) {
            onEventLoop(() -> {
                releaseSlot();
                Objects.requireNonNull(rows).clear();
                leftBytes += tail.getSerializedSize();
                pad(GrpcErrors.status(error).withDescription(text));
            });
        }

        private void pad(Status status) {
            if (!isOpen()) {
                return;
            }
            int bytes = leftBytes < 2 * PADDING_BYTES ? (int) leftBytes : PADDING_BYTES;
            leftBytes -= bytes;
            transport.sendPadding(bytes);
            if (leftBytes == 0) {
                end(status);
            } else {
                awaitClient(() -> pad(status));
            }
        }

        @Override
        public void execute(Runnable task) {
            onEventLoop(task);
        }
    }

    @Override
    public void executeLater(Runnable task) {
        laterOnEventLoop(task);
    }

    /** Returns the error for a response dropped for lack of memory. For a write, it says whether that was applied. */
    private EtcdError droppedResponseError(O response) {
        if (!context().isProposed()) {
            return EtcdError.TOO_MANY_REQUESTS;
        }
        return response instanceof TxnResponse txn && !hasWritten(txn)
                ? EtcdError.ANSWER_TOO_LARGE_UNCHANGED
                : EtcdError.ANSWER_TOO_LARGE_APPLIED;
    }

    private static boolean hasWritten(TxnResponse txn) {
        return txn.getResponsesList().stream()
                .anyMatch(op -> op.hasResponsePut()
                        || op.getResponseDeleteRange().getDeleted() > 0
                        || (op.hasResponseTxn() && hasWritten(op.getResponseTxn())));
    }

    @Override
    public void execute(Runnable task) {
        onEventLoop(task);
    }

    @Override
    public void fail(EtcdError error) {
        fail(GrpcErrors.status(error));
    }

    @Override
    public void fail(EtcdError error, String text) {
        fail(GrpcErrors.status(error).withDescription(text));
    }

    @Override
    public void fail(Status status) {
        onEventLoop(() -> respond(status, null));
    }

    /** Fails the call through {@link #respond}, or it would count as in flight forever. */
    @Override
    public void failed(Throwable cause) {
        respond(GrpcErrors.unexpected(cause), null);
    }

    private void memberResponded() {
        if (slot.isRunning()) {
            uncount();
            releaseSlot();
            calls().slowRequests.report(method, context(), metrics, responseBytes);
        }
    }

    private void respond(Status status, @Nullable O response) {
        memberResponded();
        ResponseBuffer buffered = rows;
        rows = null;
        if (response != null && isOpen()) {
            send(response, buffered);
        } else if (buffered != null) {
            buffered.clear();
        }
        end(status);
    }
}
