package io.garboard.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class TimeSliceSchedulerTest {

    private static final long LONG_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final EventLoop loop = new DefaultEventLoop();
    private final List<String> done = new ArrayList<>();

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    private void runLong(String name) {
        long end = System.nanoTime() + LONG_NANOS;
        while (System.nanoTime() - end < 0) {
            Thread.onSpinWait();
        }
        done.add(name);
    }

    @Test
    void eventLoopRunsOtherWorkBetweenTasks() throws InterruptedException {
        CountDownLatch ended = new CountDownLatch(1);
        loop.execute(() -> {
            TimeSliceScheduler turns = TimeSliceScheduler.of(loop);
            assertThat(turns.isAnyWaiting()).isFalse();
            turns.add(() -> {
                runLong("first");
                loop.execute(() -> done.add("another client"));
            });
            turns.add(() -> runLong("second"));
            turns.add(ended::countDown);
            turns.addFirst(() -> done.add("closing"));
            assertThat(turns.isAnyWaiting()).isTrue();
        });
        assertThat(ended.await(1, TimeUnit.MINUTES)).isTrue();
        assertThat(done).containsExactly("closing", "first", "another client", "second");
    }

    @Test
    void failingTaskDoesNotStopTheOthers() throws InterruptedException {
        CountDownLatch ended = new CountDownLatch(1);
        loop.execute(() -> {
            TimeSliceScheduler.of(loop).add(() -> {
                throw new IllegalStateException("expected by this test");
            });
            TimeSliceScheduler.of(loop).add(ended::countDown);
        });
        assertThat(ended.await(1, TimeUnit.MINUTES)).isTrue();
    }

    @Test
    void otherThreadsAreRefused() {
        assertThatThrownBy(() -> TimeSliceScheduler.of(loop)).isInstanceOf(IllegalStateException.class);
    }
}
