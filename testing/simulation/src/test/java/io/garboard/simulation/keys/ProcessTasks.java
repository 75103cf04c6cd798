package io.garboard.simulation.keys;

import io.garboard.core.task.Loop;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.core.task.Worker;

/** The pollers and timers of one process, on the world's time. They end with the process. */
final class ProcessTasks implements MemberThreads {
    private final World world;
    private boolean killed;

    ProcessTasks(World world) {
        this.world = world;
    }

    void kill() {
        killed = true;
    }

    void after(long millis, Runnable task) {
        world.after(millis, () -> {
            if (!killed) {
                task.run();
            }
        });
    }

    @Override
    public Poller poll(String name, Poller.Step step) {
        Poller poller = new TimedPoller(step);
        poller.wake();
        return poller;
    }

    private final class TimedPoller implements Poller {
        private final Poller.Step step;
        private long turn;

        TimedPoller(Poller.Step step) {
            this.step = step;
        }

        @Override
        public void wake() {
            schedule(1);
        }

        private void schedule(long pauseMillis) {
            long own = ++turn;
            after(pauseMillis, () -> {
                if (turn == own) {
                    run(own);
                }
            });
        }

        private void run(long own) {
            try {
                long pauseMillis = step.run();
                if (turn == own) {
                    schedule(pauseMillis);
                }
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public void close() {
            turn++;
        }
    }

    @Override
    public Worker worker(String name, int threads, int waitingMax) {
        return new Worker() {
            @Override
            public void execute(Runnable task) {
                after(0, task);
            }

            @Override
            public void executeAfter(long delayNanos, Runnable task) {
                after(delayNanos / 1_000_000, task);
            }

            @Override
            public boolean tryRunNext() {
                return false;
            }

            @Override
            public boolean hasOwnThreads() {
                return false;
            }

            @Override
            public boolean isClosed() {
                return killed;
            }

            @Override
            public void close(long timeoutMillis) {}
        };
    }

    @Override
    public Loop loop(String name, Loop.Body body) {
        throw new AssertionError("encryption has no loops");
    }
}
