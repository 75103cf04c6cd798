package io.garboard.proxy.call;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Caller;
import io.garboard.proxy.call.Methods.Method;
import io.garboard.proxy.transport.ClientConnection;
import io.garboard.proxy.transport.Uploads;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoop;
import org.jspecify.annotations.Nullable;

/**
 * One call over HTTP, whatever its messages look like on the way. They are read as they are asked for, and one that is
 * sent has left before the call is ready for the next, so that neither side piles up what the other does not read.
 *
 * <p>Confined to its connection's event loop.
 *
 * @param <I> the requests
 * @param <O> the responses
 */
public abstract class HttpCall<I extends Message, O extends MessageLite>
        implements Exchange.Transport<O>, HttpStream.Listener {

    /** What a call came with. */
    public record Start(
            HttpStream stream,
            long timeoutNanos,
            ClientConnection connection,
            Caller caller,
            EventLoop eventLoop,
            ByteBufAllocator allocator) {}

    /** Takes the body of a request apart into messages. Confined to the event loop. */
    public interface BodyReader {

        /** Takes over {@code piece}. */
        void add(ByteBuf piece);

        /** The memory that is kept until more comes, in bytes. */
        int keptBytes();

        /** The whole size of the message that is arriving; 0 if none is, or if that is not known. */
        default int awaitedBytes() {
            return 0;
        }

        /** Gives the memory back. Idempotent. */
        void close();
    }

    protected final Method<I, O> method;
    protected final Start start;
    protected final Exchange<I, O> exchange;
    private final BodyReader reader;
    private final HttpStream stream;
    /** Whether what follows the first message is not looked at. */
    private final boolean readsOneMessage;

    private boolean reading;
    /** What the connection knows of {@link #reader}. */
    private long heldBytes;
    /** Messages that were asked for and have not been handed over. */
    private int wanted;

    /** Set if the request is large, so that {@link Uploads} accounts for its memory. */
    private @Nullable Upload upload;

    private long receivedBytes;

    private boolean pieceRequested;
    private boolean delivering;
    private boolean bodyComplete;
    private boolean halfClosed;
    private boolean closed;

    /** @param readsOneMessage whether what follows the first message is dropped, and no fault */
    protected HttpCall(Method<I, O> method, Start start, BodyReader reader, boolean readsOneMessage) {
        this.method = method;
        this.start = start;
        this.stream = start.stream();
        this.reader = reader;
        this.readsOneMessage = readsOneMessage;
        this.exchange = method.call(this);
    }

    /** Lets the call begin. Called once. */
    public final void begin() {
        stream.open(this);
        exchange.start();
        if (!closed) {
            reading = true;
            stream.read(readsOneMessage);
            deliver();
        }
    }

    @Override
    public final EventLoop eventLoop() {
        return start.eventLoop();
    }

    @Override
    public final long timeoutNanos() {
        return start.timeoutNanos();
    }

    @Override
    public final Caller caller() {
        return start.caller();
    }

    @Override
    public final ClientConnection connection() {
        return start.connection();
    }

    // ---- what the client sends ----

    /**
     * Passes the next message on with {@link #receive}, or ends the call for what is wrong with it.
     *
     * @return false if it is not here as a whole
     */
    protected abstract boolean takeNext();

    /** A message is wanted, and the body has ended without one. */
    protected abstract void endOfBody();

    protected final void receive(I message, int sizeBytes) {
        wanted--;
        if (readsOneMessage) {
            halfClosed = true;
            reader.close();
            exchange.slot.uploaded();
        }
        exchange.received(message, sizeBytes);
        if (readsOneMessage) {
            halfClose();
        }
    }

    /** There will be no more messages. */
    protected final void halfClose() {
        halfClosed = true;
        if (!closed) {
            exchange.halfClosed();
        }
    }

    @Override
    public final void receiveNext() {
        wanted++;
        deliver();
    }

    /** The end of the body is waited for if it is known to come next: an answer should not overtake it. */
    @Override
    public final void piece(ByteBuf piece, boolean last) {
        pieceRequested = false;
        add(piece);
        if (!last) {
            deliver();
        }
    }

    private void add(ByteBuf piece) {
        if (closed || halfClosed) {
            piece.release();
            return;
        }
        try {
            receivedBytes += piece.readableBytes();
            reader.add(piece);
            if (readsOneMessage && upload == null && reader.awaitedBytes() > Uploads.SMALL_BYTES) {
                upload = new Upload(reader.awaitedBytes());
                if (!exchange.slot.awaitUpload(upload.sizeBytes, upload)) {
                    exchange.end(GrpcErrors.status(EtcdError.TOO_MANY_REQUESTS));
                }
            }
            if (upload != null && !upload.admitted && !closed) {
                // Each time, since the client's acknowledgement of the settings widens it.
                stream.window(0);
                exchange.slot.uploading(receivedBytes, System.nanoTime() - upload.beganNanos);
            }
        } catch (Throwable e) {
            exchange.failed(e);
        }
    }

    private final class Upload implements Uploads.Sender {
        private final int sizeBytes;
        private final long beganNanos = System.nanoTime();
        private boolean admitted;

        Upload(int sizeBytes) {
            this.sizeBytes = sizeBytes;
        }

        @Override
        public void admitted() {
            admitted = true;
            if (reader.awaitedBytes() == 0 || bodyComplete) {
                eventLoop().execute(HttpCall.this::deliver);
            } else {
                // Twice the size, since a window is refilled only when half of it is used.
                stream.window((int) Math.min(Integer.MAX_VALUE, 2L * sizeBytes));
            }
        }

        @Override
        public void evicted() {
            exchange.end(EndpointFailover.TRY_ANOTHER);
        }
    }

    @Override
    public final void bodyEnded() {
        bodyComplete = true;
        deliver();
    }

    @Override
    public final void sent() {
        exchange.responseSent();
    }

    /** Hands over what is here, as far as it is wanted. What happens from within is seen to before this returns. */
    private void deliver() {
        if (delivering || !reading) {
            return;
        }
        delivering = true;
        try {
            while (wanted > 0
                    && !closed
                    && !halfClosed
                    && (upload == null || upload.admitted)
                    && (takeNext() || readOn())) {
                // There may be more in what is here.
            }
        } catch (Throwable e) {
            exchange.failed(e);
        } finally {
            delivering = false;
            countHeld();
        }
    }

    /** Returns whether anything has come of it at once. */
    private boolean readOn() {
        if (bodyComplete) {
            endOfBody();
            return true;
        }
        if (readsOneMessage || pieceRequested) {
            return false;
        }
        pieceRequested = true;
        stream.readOn();
        return !pieceRequested || bodyComplete;
    }

    /** What has come of a message that is not all here is kept, as far as the client may have that. */
    private void countHeld() {
        if (closed) {
            reader.close();
        }
        int kept = reader.keptBytes();
        long now = upload == null ? kept : 0;
        if (now < heldBytes) {
            start.connection().release(heldBytes - now);
        } else if (now > heldBytes && !start.connection().hold(now - heldBytes)) {
            // Ending the call gives back what is kept.
            exchange.end(GrpcErrors.status(EtcdError.TOO_MANY_REQUESTS));
            return;
        }
        heldBytes = now;
    }

    // ---- what it is sent ----

    @Override
    public final boolean isReady() {
        return stream.isReady();
    }

    @Override
    public final int sendWindow() {
        return stream.sendWindow();
    }

    /** Takes over {@code messages}, which are in their frames. */
    protected final void send(ByteBuf messages) {
        stream.send(messages);
    }

    // ---- how it ends ----

    @Override
    public final void end(Status status) {
        close();
        stream.end(status);
    }

    @Override
    public final void discardUnsent() {
        stream.discardUnsent();
    }

    @Override
    public final void gone(Throwable cause) {
        if (!closed) {
            exchange.gone();
            close();
            stream.abort(cause);
        }
    }

    /** The rest of a body is dropped if one message was read: its client may not look at the answer before it is sent. */
    private void close() {
        closed = true;
        if (upload != null && !halfClosed) {
            stream.window(Uploads.WINDOW_BYTES);
        }
        if (!readsOneMessage || !reading) {
            stream.stopReading();
        }
        if (!delivering) {
            countHeld();
        }
    }
}
