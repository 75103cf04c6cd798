package io.garboard.core.service;

import io.garboard.core.error.EtcdError;
import io.garboard.core.task.Supervisor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Takes the one outcome of a request: exactly one of the two methods is called, exactly once.
 *
 * <p>Called from any thread: a loop of the core (most often the apply loop), a read thread, or the caller's own before
 * the request method returns. It must not block and must not throw.
 *
 * @param <T> the response message, complete with its header
 */
public interface ResponseCallback<T> {

    void succeed(T response);

    void fail(EtcdError error);

    /**
     * Runs a task, which then calls one of the others, where responses are encoded: what a response still needs to have
     * done to it costs none of the core's loops its time.
     */
    default void execute(Runnable task) {
        task.run();
    }

    /**
     * Fails with a text of Garboard's own, which the client gets if the callback's owner can pass it on; otherwise it gets
     * the error.
     */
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

    /** Takes outcomes of another type, and passes them on as {@code form} makes them. */
    default <S> ResponseCallback<S> map(Function<? super S, ? extends T> form) {
        return then(response -> succeed(form.apply(response)));
    }

    /** Gives a success of another request to {@code next}, which sees to this one's outcome; a failure is this one's too. */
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

    /** For requests whose outcome shows in the state, and which are made again if it does not. */
    static <T> ResponseCallback<T> ignore() {
        return new ResponseCallback<>() {
            @Override
            public void succeed(T response) {}

            @Override
            public void fail(EtcdError error) {}
        };
    }
}
