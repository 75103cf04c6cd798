package io.garboard.core.task;

/** Repeats a blocking step, not always on the same thread. Unlike a {@link Loop}'s body, the step is interrupted on close. Thread-safe. */
public interface Poller extends AutoCloseable {
    /** A no-op placeholder for a poller that has not been started yet. */
    Poller NONE = () -> {};

    @FunctionalInterface
    interface Step {
        /** Returns the pause before the next call, in milliseconds. */
        long run() throws InterruptedException;
    }

    /** Runs the next step early, by ending the current pause or skipping the next one. */
    default void wake() {}

    /** Interrupts the step, and waits a bounded time for it to return. */
    @Override
    void close();
}
