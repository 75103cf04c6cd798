package io.garboard.core.node;

import io.garboard.core.error.EtcdError;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A bounded, lock-free queue for many producers and one consumer. A full queue returns an error to the producer.
 *
 * <p>A producer claims a slot by incrementing {@code tail}, then fills it. Closing sets a bit in {@code tail}, which
 * fixes the set of accepted items, so the consumer can wait for the last slots to be filled.
 */
final class BoundedQueue<T> {

    private static final long CLOSED = 1L << 62;

    private final int mask;
    private final AtomicReferenceArray<@Nullable T> slots;
    /** The number of items ever accepted, plus the {@link #CLOSED} bit. */
    private final AtomicLong tail = new AtomicLong();
    /** The number of items ever removed. Written only by the consumer. */
    private final AtomicLong head = new AtomicLong();

    /** @param capacity rounded up to a power of two */
    BoundedQueue(int capacity) {
        int size = Integer.highestOneBit(Math.max(2, capacity) - 1) << 1;
        this.mask = size - 1;
        this.slots = new AtomicReferenceArray<>(size);
    }

    /** Adds an item. Returns null on success, TOO_MANY_REQUESTS if the queue is full, or STOPPED if closed. */
    @Nullable
    EtcdError offer(T item) {
        while (true) {
            long position = tail.get();
            if ((position & CLOSED) != 0) {
                return EtcdError.STOPPED;
            }
            if (position - head.get() > mask) {
                return EtcdError.TOO_MANY_REQUESTS;
            }
            if (tail.compareAndSet(position, position + 1)) {
                // Not lazySet: the item must be visible before the producer checks whether the consumer sleeps.
                slots.set((int) position & mask, item);
                return null;
            }
        }
    }

    /** Removes and returns the oldest item, or null if there is none. Only the consumer may call this. */
    @Nullable
    T poll() {
        long position = head.get();
        T item = slots.get((int) position & mask);
        if (item != null) {
            slots.lazySet((int) position & mask, null);
            head.lazySet(position + 1);
        }
        return item;
    }

    /** Returns the oldest item without removing it, or null if there is none. Only the consumer may call this. */
    @Nullable
    T peek() {
        return slots.get((int) head.get() & mask);
    }

    boolean isEmpty() {
        return peek() == null;
    }

    boolean isFull() {
        return size() > mask;
    }

    int size() {
        return (int) (accepted() - head.get());
    }

    long accepted() {
        return tail.get() & ~CLOSED;
    }

    /** Rejects further items. Queued items can still be removed. */
    void close() {
        tail.getAndUpdate(value -> value | CLOSED);
    }

    /**
     * Removes the oldest item like {@link #poll}, but waits for a producer that has claimed the next slot and not
     * filled it yet. After {@link #close}, null therefore means that the queue is drained.
     */
    @Nullable
    T take() {
        while (head.get() < accepted()) {
            T item = poll();
            if (item != null) {
                return item;
            }
            Thread.onSpinWait();
        }
        return null;
    }
}
