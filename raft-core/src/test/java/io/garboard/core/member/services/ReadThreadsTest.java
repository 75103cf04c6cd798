package io.garboard.core.member.services;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.mvcc.Result;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.Responses;
import io.garboard.core.task.SteppedThreads;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReadThreadsTest {
    private final SteppedThreads threads = new SteppedThreads();
    private long nanos;
    private final ResponseBudget.Pool pool = new ResponseBudget.Pool(1 << 20);
    private final ReadThreads reads = new ReadThreads(threads, 1, pool, () -> nanos, (reason, cause) -> {
        throw new AssertionError(reason, cause);
    });

    /** The tasks of a stalled event loop, which release the responses' memory. */
    private final Queue<Runnable> eventLoop = new ArrayDeque<>();

    private CompletableFuture<String> read(RequestContext context, long responseBytes) {
        CompletableFuture<String> outcome = new CompletableFuture<>();
        reads.read(
                context,
                true,
                budget -> budget.reserve(responseBytes) ? Result.of("row") : Result.failed(EtcdError.ANSWER_TOO_LARGE),
                new ResponseCallback<String>() {
                    @Override
                    public void succeed(String response) {
                        outcome.complete(response);
                    }

                    @Override
                    public void fail(EtcdError error) {
                        outcome.complete(error.name());
                    }

                    @Override
                    public void execute(Runnable task) {
                        eventLoop.add(task);
                    }
                });
        threads.runAll();
        return outcome;
    }

    private CompletableFuture<String> read(long responseBytes) {
        return read(RequestContext.INTERNAL, responseBytes);
    }

    private void resumeEventLoop() {
        while (!eventLoop.isEmpty()) {
            eventLoop.remove().run();
            threads.runAll();
        }
    }

    @Test
    void aReadThatFitsAloneWaitsItsTurn() {
        List<CompletableFuture<String>> outcomes =
                Stream.generate(() -> read(300_000)).limit(20).toList();
        assertThat(outcomes).filteredOn(CompletableFuture::isDone).hasSize(1);
        assertThat(read(100_000)).as("one that fits beside").isCompletedWithValue("row");
        assertThat(read(500_000)).as("one that never fits").isCompletedWithValue("ANSWER_TOO_LARGE");

        resumeEventLoop();
        assertThat(outcomes).allSatisfy(outcome -> assertThat(outcome).isCompletedWithValue("row"));
        assertThat(pool.takenBytes()).isZero();
    }

    @Test
    void aCanceledReadPassesItsTurnOn() {
        var _ = read(300_000);
        RequestContext context = new RequestContext(1, RequestContext.INTERNAL.caller(), Long.MAX_VALUE);
        CompletableFuture<String> canceled = read(context, 300_000);
        CompletableFuture<String> next = read(300_000);
        context.end();

        resumeEventLoop();
        assertThat(canceled).isCompletedWithValue("REQUEST_CANCELED");
        assertThat(next).isCompletedWithValue("row");
    }

    @Test
    void aReadThatSmallerOnesKeepPassingIsRefusedInTheEnd() {
        var _ = read(300_000);
        // That response keeps its memory.
        eventLoop.clear();
        CompletableFuture<String> large = read(300_000);
        var _ = read(100_000);
        resumeEventLoop();
        assertThat(large).isNotDone();

        nanos += ReadTurns.PATIENCE_NANOS;
        var _ = read(100_000);
        resumeEventLoop();
        assertThat(large).isCompletedWithValue("ANSWER_TOO_LARGE");
    }

    @Test
    void aQueueThatMovesSlowlyRefusesNoRead() {
        List<CompletableFuture<String>> outcomes =
                Stream.generate(() -> read(300_000)).limit(20).toList();
        while (!eventLoop.isEmpty()) {
            nanos += ReadTurns.PATIENCE_NANOS / 2;
            eventLoop.remove().run();
            threads.runAll();
        }
        assertThat(outcomes).allSatisfy(outcome -> assertThat(outcome).isCompletedWithValue("row"));
    }

    @Test
    void aStopEndsTheWait() {
        var _ = read(300_000);
        CompletableFuture<String> waiting = read(300_000);
        reads.close();
        assertThat(waiting).isCompletedWithValue("STOPPED");
    }

    private boolean runsInline(long tookMicros) {
        CompletableFuture<String> response = Responses.ask(callback -> reads.read(
                new RequestContext(1, RequestContext.INTERNAL.caller(), Long.MAX_VALUE),
                false,
                _ -> {
                    nanos += tookMicros * 1_000;
                    return Result.of("row");
                },
                callback));
        boolean inline = response.isDone();
        threads.runAll();
        assertThat(response).isCompletedWithValue("row");
        return inline;
    }

    @Test
    void shortReadsLeaveTheEventLoopWhileTheyWaitForTheDisk() {
        assertThat(runsInline(50_000)).isTrue();
        assertThat(runsInline(700)).as("after one pause").isTrue();
        runsInline(700);
        assertThat(runsInline(700)).isFalse();

        for (int i = 0; i < 100; i++) {
            runsInline(5);
        }
        assertThat(runsInline(5)).isTrue();
    }
}
