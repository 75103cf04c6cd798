package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Lets the tasks of each key run one at a time, in order of arrival, without blocking a thread. Each task belongs to a
 * running request, so the limits on those bound the queues. Thread-safe.
 */
final class KeyTurns {

    /** The keys whose turn is taken. Guarded by this. */
    private final Map<ByteString, Line> lines = new HashMap<>();

    private static final class Line {
        final Queue<Runnable> waiting = new ArrayDeque<>();
        /** The turns that have ended, and have not been passed on yet. */
        final AtomicInteger ended = new AtomicInteger();
    }

    /** Runs the task now, or when the earlier ones have ended. It must not throw, and must lead to one {@link #end}. */
    void take(ByteString key, Runnable task) {
        synchronized (this) {
            Line line = lines.get(key);
            if (line != null) {
                line.waiting.add(task);
                return;
            }
            lines.put(key, new Line());
        }
        task.run();
    }

    /** Passes the turn on. If tasks end before they return, one loop runs them all, so the stack does not grow. */
    void end(ByteString key) {
        Line line;
        synchronized (this) {
            line = Objects.requireNonNull(lines.get(key));
        }
        if (line.ended.getAndIncrement() > 0) {
            return;
        }
        do {
            Runnable next = next(key, line);
            if (next != null) {
                next.run();
            }
        } while (line.ended.decrementAndGet() > 0);
    }

    private synchronized @Nullable Runnable next(ByteString key, Line line) {
        if (line.waiting.isEmpty()) {
            lines.remove(key);
        }
        return line.waiting.poll();
    }
}
