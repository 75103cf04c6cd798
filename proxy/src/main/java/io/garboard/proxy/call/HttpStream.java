package io.garboard.proxy.call;

import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A request over HTTP and its response, in bytes: what a {@link HttpCall} reads its messages from and writes them to.
 * Confined to the connection's event loop.
 */
public interface HttpStream {

    /** Hears what comes of the client. */
    interface Listener {

        /**
         * A piece of the body, to be released.
         *
         * @param last whether {@link #bodyEnded} follows at once
         */
        void piece(ByteBuf piece, boolean last);

        void bodyEnded();

        /** What was sent has left. */
        void sent();

        /** Nobody is there any more. */
        void gone(Throwable cause);
    }

    /** A header of the request as it came, one char a byte. */
    @Nullable
    String header(String name);

    /** Called once, before all else: {@code listener} hears whether the client is still there. */
    void open(Listener listener);

    /**
     * Lets the body come. Called once.
     *
     * @param whole whether all of it comes by itself, and not piece by piece
     */
    void read(boolean whole);

    /** Lets the next piece of the body come, perhaps at once. */
    void readOn();

    /** Sets how much the client may send ahead. With 0 it gets no more than it has been granted. Only for gRPC. */
    default void window(int bytes) {
        throw new UnsupportedOperationException("this stream's window is the HTTP library's");
    }

    /** No more of the body is wanted, and the client may hear of it. Idempotent. */
    void stopReading();

    /** How many bytes the client's flow-control window lets this call send now; the maximum if that is not known. */
    default int sendWindow() {
        return Integer.MAX_VALUE;
    }

    /** Whether what was sent has left. */
    boolean isReady();

    /** Takes over {@code messages}, which are in their frames. */
    void send(ByteBuf messages);

    /** Takes over a part of a message, and sends it at once also if the response has only that message. */
    default void sendPart(ByteBuf part) {
        send(part);
    }

    /** Ends the response: called once, and nothing after it. */
    void end(Status status);

    /** In place of {@link #end}: there is nobody to be told. */
    void abort(Throwable cause);

    /** After {@link #end}: resets the stream, unless the client has taken all of it. */
    void discardUnsent();
}
