package io.garboard.core.service;

import io.garboard.core.error.EtcdError;
import io.garboard.core.task.Supervisor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Receives the outcome of a request: either {@code succeed} or {@code fail} is called, exactly once.
 *
 * <p>The call may come from any thread: one of the member's loops (most often the apply loop), a read thread, or the
 * caller's own before the request method returns. The callback must not block or throw.
 *
 * @param <T> the response message, complete with its header
 */
public interface ResponseCallback<T> {

    void succeed(T response);

    void fail(EtcdError error);

    /**
     * Runs a task that belongs to this request, such as a short read or a decryption. By default it runs on the calling
     * thread. For a client's request it runs on the connection's event loop, not on the member's loops.
     */
    default void execute(Runnable task) {
        task.run();
    }

    /** Fails the request with a custom message. A callback that cannot relay it uses the error's standard text. */
    default void fail(EtcdError error, String text) {
        fail(error);
    }

    /** Runs a part of this request on the calling thread, and fails the request if it throws. */
    default void runOrFail(Runnable work) {
        try {
            work.run();
        } catch (Throwable e) {
            Supervisor.logRequestFailure(e);
            fail(EtcdError.INTERNAL_ERROR);
        }
    }

    /** Returns a callback that converts its response with {@code mapper}, and forwards the outcome to this one. */
    default <S> ResponseCallback<S> map(Function<? super S, ? extends T> mapper) {
        return then(response -> succeed(mapper.apply(response)));
    }

    /**
     * Returns a callback for an intermediate step of this request. If the step succeeds, {@code next} gets its result
     * and must complete this callback. If the step fails, this callback fails with the same error.
     */
    default <S> ResponseCallback<S> then(Consumer<? super S> next) {
        ResponseCallback<T> target = this;
        return new ResponseCallback<>() {
            @Override
            public void succeed(S response) {
                next.accept(response);
            }

            @Override
            public void fail(EtcdError error) {
                target.fail(error);
            }

            @Override
            public void fail(EtcdError error, String text) {
                target.fail(error, text);
            }

            @Override
            public void execute(Runnable task) {
                target.execute(task);
            }
        };
    }

    /** Returns a callback that discards the outcome, for callers that observe the state and retry if needed. */
    static <T> ResponseCallback<T> ignore() {
        return new ResponseCallback<>() {
            @Override
            public void succeed(T response) {}

            @Override
            public void fail(EtcdError error) {}
        };
    }
}
