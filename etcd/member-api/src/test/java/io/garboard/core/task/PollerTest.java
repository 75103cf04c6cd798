package io.garboard.core.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PollerTest {
    private final Semaphore steps = new Semaphore(0);

    @Test
    void wakeEndsThePauseAlsoAfterAThreadShortage() throws InterruptedException {
        AtomicInteger count = new AtomicInteger();
        try (Poller poller = MemberThreads.system().poll("test", () -> {
            steps.release();
            if (count.incrementAndGet() == 2) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return Long.MAX_VALUE;
        })) {
            for (int i = 0; i < 3; i++) {
                steps.acquire();
                poller.wake();
            }
        }
        assertThat(count.get()).isGreaterThanOrEqualTo(3);
    }

    @Test
    void closeEndsAStepThatSwallowsTheInterrupt() throws InterruptedException {
        AtomicInteger returned = new AtomicInteger();
        Poller poller = MemberThreads.system().poll("test", () -> {
            steps.release();
            assertThatThrownBy(new CountDownLatch(1)::await).isInstanceOf(InterruptedException.class);
            returned.incrementAndGet();
            return 0;
        });
        steps.acquire();
        poller.close();
        assertThat(returned).hasValue(1);
        assertThat(steps.availablePermits()).isZero();
    }

    @Test
    void hungStepsHoldUpNoOther() throws InterruptedException {
        List<Poller> pollers = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            pollers.add(MemberThreads.system().poll("hung", () -> {
                steps.release();
                new CountDownLatch(1).await();
                return 0;
            }));
        }
        steps.acquire(50);
        pollers.add(MemberThreads.system().poll("healthy", () -> {
            steps.release();
            return 1;
        }));
        steps.acquire(10);
        pollers.forEach(Poller::close);
    }

    @Test
    void noWakeIsLostAndStepsNeverOverlap() throws InterruptedException {
        AtomicInteger asked = new AtomicInteger();
        AtomicInteger running = new AtomicInteger();
        AtomicInteger overlaps = new AtomicInteger();
        BlockingQueue<Integer> seen = new LinkedBlockingQueue<>();
        try (Poller poller = MemberThreads.system().poll("test", () -> {
            overlaps.addAndGet(running.getAndIncrement());
            seen.add(asked.get());
            running.decrementAndGet();
            return Long.MAX_VALUE;
        })) {
            for (int i = 1; i <= 2_000; i++) {
                asked.set(i);
                poller.wake();
                int last = 0;
                while (last < i) {
                    last = seen.take();
                }
            }
        }
        assertThat(overlaps).hasValue(0);
    }

    @Test
    void aStepThatGetsNoThreadIsTriedAgain() throws InterruptedException {
        AtomicInteger attempts = new AtomicInteger();
        Worker pool = new OnDemandPool(
                "test",
                1,
                0,
                task -> {
                    if (attempts.incrementAndGet() == 1) {
                        throw new OutOfMemoryError("unable to create native thread");
                    }
                    return new Thread(task);
                },
                new StallDetector("test"));
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        Poller.Step step = () -> {
            steps.release();
            return Long.MAX_VALUE;
        };
        try (Poller poller = new PooledPoller("test", step, pool, timer)) {
            poller.wake();
            steps.acquire();
        } finally {
            timer.shutdownNow();
            pool.close(0);
        }
        assertThat(attempts).hasValue(2);
    }

    @Test
    void onlyBackgroundStepsHaveTheLowestPriority() throws InterruptedException {
        BlockingQueue<Integer> priorities = new LinkedBlockingQueue<>();
        Poller.Step step = () -> {
            priorities.add(Thread.currentThread().getPriority());
            return Long.MAX_VALUE;
        };
        Poller background = MemberThreads.system().pollInBackground("test", step);
        assertThat(priorities.take()).isEqualTo(Thread.MIN_PRIORITY);
        background.close();
        Poller normal = MemberThreads.system().poll("test", step);
        assertThat(priorities.take()).isEqualTo(Thread.NORM_PRIORITY);
        normal.close();
    }
}
