package io.garboard.console;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.ResponseCallback;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A callback that lets a thread wait for the response to a request. */
public final class BlockingCallback<T> implements ResponseCallback<T> {

    /** Far above a member's default request timeout, so it normally expires only if no response will come. */
    private static final long TIMEOUT_SECONDS = 60;

    private final CompletableFuture<T> future = new CompletableFuture<>();

    @Override
    public void succeed(T response) {
        future.complete(response);
    }

    @Override
    public void fail(EtcdError error) {
        future.completeExceptionally(new IOException(error.text()));
    }

    /**
     * Waits for the response.
     *
     * @throws IOException with the member's error text if the request fails, or after a minute without a response
     */
    public T await() throws IOException, InterruptedException {
        try {
            return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new IOException("the member has not responded within " + TIMEOUT_SECONDS + " s", e);
        } catch (ExecutionException e) {
            Throwable reason = e.getCause();
            throw new IOException(reason == null ? null : reason.getMessage(), e);
        }
    }

    public CompletableFuture<T> future() {
        return future;
    }
}
