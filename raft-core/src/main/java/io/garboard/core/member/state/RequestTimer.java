package io.garboard.core.member.state;

import io.garboard.core.error.EtcdError;
import io.garboard.core.metrics.OperationObserver;
import io.garboard.core.mvcc.Result;
import io.garboard.core.service.ResponseCallback;
import java.util.function.LongSupplier;

/** Times requests for metrics. Thread-safe. */
public record RequestTimer(LongSupplier nanoClock, OperationObserver observer) {

    public <T> Result<T> rangeRead(long startNanos, Result<T> result) {
        observer.rangeRead(result.isOk(), nanoClock.getAsLong() - startNanos);
        return result;
    }

    /** Times a request from now until the returned callback has its outcome. */
    public <T> ResponseCallback<T> start(String operation, ResponseCallback<T> callback) {
        long startNanos = nanoClock.getAsLong();
        return new ResponseCallback<>() {
            @Override
            public void succeed(T response) {
                stop(true);
                callback.succeed(response);
            }

            @Override
            public void fail(EtcdError error) {
                stop(false);
                callback.fail(error);
            }

            @Override
            public void fail(EtcdError error, String text) {
                stop(false);
                callback.fail(error, text);
            }

            @Override
            public void execute(Runnable task) {
                callback.execute(task);
            }

            private void stop(boolean success) {
                observer.requestCompleted(operation, success, nanoClock.getAsLong() - startNanos);
            }
        };
    }
}
