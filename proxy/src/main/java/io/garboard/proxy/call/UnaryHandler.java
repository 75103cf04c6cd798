package io.garboard.proxy.call;

import io.garboard.core.row.ResponseBuffer;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Serves one method. Called on an event loop, must not block, and replies exactly once, from any thread. */
@FunctionalInterface
public interface UnaryHandler<I, O> {

    void handle(RequestContext context, I request, Reply<O> reply);

    /** Receives the result of a call, which may also be a gRPC status other than etcd's errors. */
    interface Reply<O> extends ResponseCallback<O> {

        void fail(Status status);

        /** Returns a buffer for this response's rows, or null if the rows must be in the message itself. */
        @Nullable
        ResponseBuffer buffer();

        /** Sends a response too large for {@link #buffer}. The remaining rows are read from {@code rest} on demand. */
        void succeed(O tail, DroppedRows rest);

        /** Queues a task on the event loop. */
        void executeLater(Runnable task);
    }

    /** Reads again the rows that did not fit into a {@link RowBuffer}. */
    @FunctionalInterface
    interface DroppedRows {
        /** Puts the next rows into an empty buffer. The callback gets whether they are the last. */
        void next(RowBuffer buffer, ResponseCallback<Boolean> callback);
    }
}
