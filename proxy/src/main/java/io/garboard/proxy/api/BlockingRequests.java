package io.garboard.proxy.api;

import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.ProcessThreads;
import java.util.concurrent.Executor;

/** Runs the requests that wait for a backup store or a key service. */
final class BlockingRequests {
    private static final Executor THREADS = ProcessThreads.pool("garboard-blocking-requests", 200);

    private BlockingRequests() {}

    static void execute(ResponseCallback<?> callback, Runnable request) {
        THREADS.execute(() -> callback.runOrFail(request));
    }
}
