package io.garboard.proxy.call;

import io.garboard.core.row.AnswerBuffer;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Serves one method. Called on an event loop, must not block, and replies exactly once, from any thread. */
@FunctionalInterface
public interface UnaryHandler<I, O> {

    void handle(RequestContext context, I request, Reply<O> reply);

    /** Takes the outcome, which may also be a status that is none of etcd's own. */
    interface Reply<O> extends ResponseCallback<O> {

        void fail(Status status);

        /** Where a long response is put together, for this one reply; null if its rows must all be in the message. */
        @Nullable
        AnswerBuffer buffer();

        /** Succeeds with a response whose {@link #buffer} has dropped rows. They are fetched as the client takes the others. */
        void succeed(O tail, DroppedRows rest);

        /** Queues a task on the event loop. */
        void executeLater(Runnable task);
    }

    /** Reads again what a {@link RowBuffer} has dropped. */
    @FunctionalInterface
    interface DroppedRows {
        /** Puts the next rows into an empty buffer. The callback gets whether they are the last. */
        void next(RowBuffer buffer, ResponseCallback<Boolean> callback);
    }
}
