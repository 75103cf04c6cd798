package io.garboard.core.task;

/** Repeats a blocking step, not always on the same thread. Unlike a {@link Loop}'s body, the step is interrupted on close. Thread-safe. */
public interface Poller extends AutoCloseable {
    /** Stands in until a poller is started. */
    Poller NONE = () -> {};

    @FunctionalInterface
    interface Step {
        /** Returns the pause before the next call, in milliseconds. */
        long run() throws InterruptedException;
    }

    /** Ends the current or next pause. */
    default void wake() {}

    /** Interrupts the step, and waits a bounded time for it to return. */
    @Override
    void close();
}
