package io.garboard.core.task;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A queue that is FIFO per owner and round-robin across owners, so that one owner's backlog delays another by at most
 * one task per round. Owners are compared by identity. Thread-safe.
 */
public final class FairQueue<K, T> {

    private final int maxPerOwner;
    private final int max;
    private final IdentityHashMap<K, Deque<T>> waiting = new IdentityHashMap<>();
    /** Each owner with queued tasks, once, in round-robin order. */
    private final Deque<K> turns = new ArrayDeque<>();

    private int size;

    public FairQueue(int maxPerOwner, int max) {
        this.maxPerOwner = maxPerOwner;
        this.max = max;
    }

    /** Queues a task. Returns false if the owner's capacity or the total capacity is reached. */
    public synchronized boolean add(K owner, T task) {
        if (size == max) {
            return false;
        }
        Deque<T> own = waiting.get(owner);
        if (own == null) {
            own = new ArrayDeque<>(2);
            waiting.put(owner, own);
            turns.add(owner);
        } else if (own.size() >= maxPerOwner) {
            return false;
        }
        own.add(task);
        size++;
        return true;
    }

    public synchronized boolean isEmpty() {
        return size == 0;
    }

    /** Removes and returns the next owner's oldest task, or null if the queue is empty. */
    public synchronized @Nullable T poll() {
        K owner = turns.poll();
        if (owner == null) {
            return null;
        }
        Deque<T> own = Objects.requireNonNull(waiting.get(owner));
        T next = own.remove();
        size--;
        if (own.isEmpty()) {
            waiting.remove(owner);
        } else {
            turns.add(owner);
        }
        return next;
    }
}
