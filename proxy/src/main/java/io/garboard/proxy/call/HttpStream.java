package io.garboard.proxy.call;

import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * The byte streams of one HTTP request and its response, which an {@link HttpCall} reads messages from and writes
 * messages to. Confined to the connection's event loop.
 */
public interface HttpStream {

    interface Listener {

        /**
         * Receives a chunk of the request body, which the listener must release.
         *
         * @param last whether {@link #bodyEnded} follows at once
         */
        void chunk(ByteBuf chunk, boolean last);

        void bodyEnded();

        /** Called when the data passed to {@link HttpStream#send} has been written. */
        void sent();

        /** Called when the client has canceled or disconnected. */
        void gone(Throwable cause);
    }

    /** Returns a raw request header, one char per byte, or null if it is absent. */
    @Nullable
    String header(String name);

    /** Registers the listener. Call once, before reading or sending. */
    void open(Listener listener);

    /**
     * Starts reading the request body. Call once.
     *
     * @param whole true to deliver every chunk as it arrives, false to deliver one per {@link #requestChunk}
     */
    void read(boolean whole);

    /** Requests the next chunk of the body, which may be delivered before this method returns. */
    void requestChunk();

    /** Sets the request's flow-control window. With 0, the client gets no further credit. Only for gRPC. */
    default void window(int bytes) {
        throw new UnsupportedOperationException("Armeria manages this stream's window");
    }

    /** Stops reading the request body, which may be signaled to the client. Idempotent. */
    void stopReading();

    /** Returns the bytes that flow control lets this call send now, or {@link Integer#MAX_VALUE} if unknown. */
    default int sendWindow() {
        return Integer.MAX_VALUE;
    }

    /** Returns whether the data passed to {@link #send} has been written. */
    boolean isReady();

    /** Sends messages that are already framed, and takes ownership of the buffer. */
    void send(ByteBuf messages);

    /** Sends part of a message, and takes ownership of the buffer. Over gRPC, it is not held until {@link #end}. */
    default void sendPart(ByteBuf part) {
        send(part);
    }

    /** Ends the response with a status. No message or status may follow. */
    void end(Status status);

    /** Like {@link #end} before any response, but gRPC resets the stream with REFUSED_STREAM instead. */
    default void refuse(Status status) {
        end(status);
    }

    /** Called instead of {@link #end} when the client has canceled or disconnected. */
    void abort(Throwable cause);

    /** Aborts the stream or its connection if part of the response is still unsent. Call after {@link #end}. */
    void discardUnsent();
}
