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
 * One call over HTTP, independent of the message encoding. Requests are read on demand, and each response must be
 * written before the call is ready for the next, so unread messages pile up in neither direction.
 *
 * <p>Confined to its connection's event loop.
 *
 * @param <I> the request type
 * @param <O> the response type
 */
public abstract class HttpCall<I extends Message, O extends MessageLite>
        implements Exchange.Transport<O>, HttpStream.Listener {

    public record Start(
            HttpStream stream,
            long timeoutNanos,
            ClientConnection connection,
            Caller caller,
            EventLoop eventLoop,
            ByteBufAllocator allocator) {}

    /** Splits a request body into messages. Confined to the event loop. */
    public interface BodyReader {

        /** Appends a chunk of the body, and takes ownership of it. */
        void add(ByteBuf chunk);

        /** Returns the bytes of memory held for body data that has not been consumed yet. */
        int keptBytes();

        /** Returns the total size of the partly received message, or 0 if there is none or its size is unknown. */
        default int awaitedBytes() {
            return 0;
        }

        /** Releases the buffers. Idempotent. */
        void close();
    }

    protected final Method<I, O> method;
    protected final Start start;
    protected final Exchange<I, O> exchange;
    private final BodyReader reader;
    private final HttpStream stream;
    /** Whether the rest of the body after the first message is ignored. */
    private final boolean readsOneMessage;

    private boolean reading;
    /** The bytes of {@link #reader}'s memory that are currently charged to the connection. */
    private long heldBytes;
    /** The number of messages that the exchange has requested and not yet received. */
    private int wanted;

    /** The state of a large request's upload, whose memory {@link Uploads} accounts for; otherwise null. */
    private @Nullable Upload upload;

    private long receivedBytes;

    private boolean chunkRequested;
    private boolean delivering;
    private boolean bodyComplete;
    private boolean halfClosed;
    private boolean closed;

    protected HttpCall(Method<I, O> method, Start start, BodyReader reader, boolean readsOneMessage) {
        this.method = method;
        this.start = start;
        this.stream = start.stream();
        this.reader = reader;
        this.readsOneMessage = readsOneMessage;
        this.exchange = method.call(this);
    }

    /** Starts the call. Call once. */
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

    // ---- receiving ----

    /**
     * Passes the next message to {@link #receive}, or ends the call if the message is invalid.
     *
     * @return false if no complete message has arrived
     */
    protected abstract boolean takeNext();

    /** Called when a message was requested, but the body has ended without a complete one. */
    protected abstract void endOfBody();

    /** Returns the size of the partly received message: as declared, or else so far. 0 if there is none. */
    protected long pendingBytes() {
        return reader.awaitedBytes();
    }

    /** Returns the limit on {@link #pendingBytes}, unless the reader enforces it from the start. */
    protected int pendingBytesMax() {
        return Integer.MAX_VALUE;
    }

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

    /** Tells the exchange that the client will send no more messages. */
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

    /**
     * Buffers a chunk of the body. After the last chunk, delivery waits for {@link #bodyEnded}, so that the response
     * does not precede the end of the request.
     */
    @Override
    public final void chunk(ByteBuf chunk, boolean last) {
        chunkRequested = false;
        add(chunk);
        if (!last) {
            deliver();
        }
    }

    private void add(ByteBuf chunk) {
        if (closed || halfClosed) {
            chunk.release();
            return;
        }
        try {
            receivedBytes += chunk.readableBytes();
            reader.add(chunk);
            if (readsOneMessage && upload == null && reader.awaitedBytes() > Uploads.SMALL_BYTES) {
                upload = new Upload(reader.awaitedBytes());
                if (!exchange.slot.awaitUpload(upload.sizeBytes, upload)) {
                    exchange.end(GrpcErrors.status(EtcdError.TOO_MANY_REQUESTS));
                }
            }
            if (upload != null && !upload.admitted && !closed) {
                // Reset the flow-control window after every chunk: a SETTINGS acknowledgement may have widened it.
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
                // Set the flow-control window to twice the size, since it is refilled only once half is used.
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

    /** Delivers buffered messages while there is demand. A reentrant call leaves its work to the outer one. */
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
                    && (takeNext() || requestChunk())) {
                // The buffered data may hold further messages.
            }
        } catch (Throwable e) {
            exchange.failed(e);
        } finally {
            delivering = false;
            updateHeldBytes();
        }
    }

    /** Requests more of the body, or handles its end. Returns false if delivery must wait for more data. */
    private boolean requestChunk() {
        if (bodyComplete) {
            endOfBody();
            return true;
        }
        if (readsOneMessage || chunkRequested) {
            return false;
        }
        chunkRequested = true;
        stream.requestChunk();
        return !chunkRequested || bodyComplete;
    }

    /** Charges the buffered bytes, except a large upload's, to the connection. Ends the call if they do not fit. */
    private void updateHeldBytes() {
        if (closed) {
            reader.close();
        }
        int kept = reader.keptBytes();
        long now = upload == null ? kept : 0;
        long limit = start.connection().maxBytes();
        if (now > limit && pendingBytes() > 0 && pendingBytes() <= limit) {
            // A buffer grows by doubling. Its spare room must not shut out a request that fits.
            now = limit;
        }
        if (now < heldBytes) {
            start.connection().release(heldBytes - now);
        } else if (now > heldBytes && !start.connection().hold(now - heldBytes)) {
            // Ending the call releases the buffered bytes. A request that can never fit is not told to retry.
            int mostBytes = (int) Math.min(limit, pendingBytesMax());
            exchange.end(
                    pendingBytes() > mostBytes
                            ? GrpcErrors.messageTooLarge(pendingBytes(), mostBytes)
                            : GrpcErrors.status(EtcdError.TOO_MANY_REQUESTS));
            return;
        }
        heldBytes = now;
    }

    // ---- sending ----

    @Override
    public final boolean isReady() {
        return stream.isReady();
    }

    @Override
    public final int sendWindow() {
        return stream.sendWindow();
    }

    /** Sends messages that are already framed, and takes ownership of the buffer. */
    protected final void send(ByteBuf messages) {
        stream.send(messages);
    }

    // ---- ending ----

    @Override
    public final void end(Status status) {
        close();
        stream.end(status);
    }

    @Override
    public final void refuse(Status status) {
        close();
        stream.refuse(status);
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

    /**
     * Closes the request side. A single-message call that has begun to read its body reads and discards the rest, since
     * the client may not read the response until it has sent everything.
     */
    private void close() {
        closed = true;
        if (upload != null && !halfClosed) {
            stream.window(Uploads.WINDOW_BYTES);
        }
        if (!readsOneMessage || !reading) {
            stream.stopReading();
        }
        if (!delivering) {
            updateHeldBytes();
        }
    }
}
