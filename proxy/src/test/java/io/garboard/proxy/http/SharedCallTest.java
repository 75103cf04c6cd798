package io.garboard.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class SharedCallTest {

    private final List<CompletableFuture<String>> calls = new ArrayList<>();
    private final Queue<Runnable> pauses = new ArrayDeque<>();
    private final SharedCall<String> shared = new SharedCall<>(this::call, pauses::add);

    private CompletableFuture<String> call() {
        CompletableFuture<String> call = new CompletableFuture<>();
        calls.add(call);
        return call;
    }

    private void pauseIsOver() {
        pauses.remove().run();
    }

    @Test
    void callersArrivingDuringACallShareTheNextOne() {
        CompletableFuture<String> first = shared.get();
        CompletableFuture<String> second = shared.get();
        CompletableFuture<String> third = shared.get();
        assertThat(calls).hasSize(1);
        calls.get(0).complete("old");
        assertThat(first).isCompletedWithValue("old");
        assertThat(second).isNotDone();
        assertThat(calls).hasSize(1);
        pauseIsOver();
        assertThat(calls).hasSize(2);
        calls.get(1).complete("new");
        assertThat(second).isCompletedWithValue("new");
        assertThat(third).isCompletedWithValue("new");
    }

    @Test
    void callWithoutWaitersIsSkipped() {
        CompletableFuture<String> first = shared.get();
        CompletableFuture<String> cancelled = shared.get();
        CompletableFuture<String> timedOut = shared.get();
        cancelled.cancel(false);
        timedOut.complete("too late");
        calls.get(0).complete("");
        assertThat(first).isDone();
        pauseIsOver();
        assertThat(calls).hasSize(1);
        assertThat(shared.get()).isNotDone();
        assertThat(calls).hasSize(2);
    }

    @Test
    void pauseBetweenCallsAppliesEvenWithoutWaiters() {
        assertThat(shared.get()).isNotDone();
        calls.get(0).complete("");
        assertThat(shared.get()).isNotDone();
        assertThat(calls).hasSize(1);
        pauseIsOver();
        assertThat(calls).hasSize(2);
    }

    @Test
    void a_call_that_fails_is_followed_by_others() {
        CompletableFuture<String> first = shared.get();
        calls.get(0).completeExceptionally(new IllegalStateException("broken"));
        assertThat(first).isCompletedExceptionally();
        pauseIsOver();
        assertThat(shared.get()).isNotDone();
        assertThat(calls).hasSize(2);
    }

    @Test
    void callThatThrowsDoesNotBlockLaterCalls() {
        SharedCall<String> broken = new SharedCall<>(
                () -> {
                    throw new IllegalStateException("broken");
                },
                pauses::add);
        assertThat(broken.get()).isCompletedExceptionally();
        pauseIsOver();
        assertThat(broken.get()).isCompletedExceptionally();
    }
}
