package io.garboard.proxy.call;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import io.garboard.proxy.transport.ChunkedResponse;
import io.garboard.proxy.transport.ClientConnection;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The Armeria response of one call: messages, then a status. Confined to the connection's event loop. */
abstract class CallResponse {

    abstract HttpResponse http();

    /** Returns whether the previous message has been written. */
    abstract boolean isReady();

    /** Sends a message that is already framed, and takes ownership of it. */
    abstract void send(HttpData message);

    /** Ends the response with a status. No message or status may follow. */
    abstract void end(Status status);

    /** Called instead of {@link #end} when the client has canceled or disconnected. */
    abstract void abort(Throwable cause);

    /** A single message and its status, passed to Armeria as one response, which is cheaper than streaming. */
    static final class Whole extends CallResponse {
        private final ResponseFraming framing;
        private final CompletableFuture<HttpResponse> outcome = new CompletableFuture<>();
        private final HttpResponse http = HttpResponse.of(outcome);
        private @Nullable HttpData message;

        Whole(ResponseFraming framing) {
            this.framing = framing;
        }

        @Override
        HttpResponse http() {
            return http;
        }

        @Override
        boolean isReady() {
            return message == null;
        }

        @Override
        void send(HttpData message) {
            this.message = message;
        }

        @Override
        void end(Status status) {
            outcome.complete(status.isOk() && message != null ? framing.whole(message) : framing.failure(status));
        }

        @Override
        void abort(Throwable cause) {
            outcome.complete(framing.failure(Status.CANCELLED));
        }
    }

    static final class Streamed extends CallResponse {
        private final ResponseFraming framing;
        private final ChunkedResponse pieces;

        /** @param onMessageSent called after each message has been written */
        Streamed(ResponseFraming framing, ClientConnection connection, Runnable onMessageSent) {
            this.framing = framing;
            this.pieces = new ChunkedResponse(connection, onMessageSent);
        }

        @Override
        HttpResponse http() {
            return pieces.http();
        }

        @Override
        boolean isReady() {
            return pieces.isReady();
        }

        @Override
        void send(HttpData message) {
            pieces.begin(framing.headers());
            pieces.send(message);
        }

        @Override
        void end(Status status) {
            framing.end(pieces, status);
        }

        @Override
        void abort(Throwable cause) {
            pieces.abort(cause);
        }
    }
}
