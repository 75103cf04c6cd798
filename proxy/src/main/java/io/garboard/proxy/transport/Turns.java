package io.garboard.proxy.transport;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Time-slices the expensive work of an event loop's connections. Each task takes a few milliseconds at most, and the
 * loop polls for I/O between slices. A light client therefore does not wait for heavy ones, however many there are.
 * Confined to the event loop.
 */
final class Turns {

    private static final FastThreadLocal<Turns> OF_EVENT_LOOP = new FastThreadLocal<>();

    /** The length of a time slice. Once it has passed, the remaining tasks wait for the next slice. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final EventLoop eventLoop;
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private boolean scheduled;

    private Turns(EventLoop eventLoop) {
        this.eventLoop = eventLoop;
    }

    /** Returns the event loop's instance. Call on that event loop. */
    static Turns of(EventLoop eventLoop) {
        if (!eventLoop.inEventLoop()) {
            throw new IllegalStateException("called outside the event loop: " + Thread.currentThread());
        }
        Turns turns = OF_EVENT_LOOP.get();
        if (turns == null) {
            turns = new Turns(eventLoop);
            OF_EVENT_LOOP.set(turns);
        }
        return turns;
    }

    boolean isAnyWaiting() {
        return !waiting.isEmpty();
    }

    void add(Runnable piece) {
        waiting.addLast(piece);
        schedule();
    }

    /** Queues a task ahead of all others. Use for tasks that free resources. */
    void addFirst(Runnable piece) {
        waiting.addFirst(piece);
        schedule();
    }

    /**
     * Schedules the next slice with a zero delay. With {@code execute}, the slice would run before the next I/O poll,
     * because the loop also drains the tasks that other tasks submit.
     */
    private void schedule() {
        if (!scheduled) {
            scheduled = true;
            var unused = eventLoop.schedule(this::next, 0, TimeUnit.NANOSECONDS);
        }
    }

    private void next() {
        scheduled = false;
        long end = System.nanoTime() + TURN_NANOS;
        try {
            do {
                waiting.remove().run();
            } while (!waiting.isEmpty() && System.nanoTime() - end < 0);
        } finally {
            if (!waiting.isEmpty()) {
                schedule();
            }
        }
    }
}
