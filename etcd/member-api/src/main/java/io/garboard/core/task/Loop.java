package io.garboard.core.task;

/** Calls a {@link Body} repeatedly, and sleeps while the body has no work. Thread-safe. */
public interface Loop {

    /** The work of a loop. Calls never overlap, and each sees the effects of the previous one. */
    @FunctionalInterface
    interface Body {

        /**
         * Does a bounded amount of work. Returns the nanoseconds until the next call, unless the loop is woken earlier:
         * 0 if there is more work now, or {@link Long#MAX_VALUE} to sleep until {@link Loop#wake}.
         */
        long step();
    }

    /** Starts the loop. Call at most once. */
    void start();

    /** Requests another call of the body soon, even if one is running now. Cheap, and never blocks. */
    void wake();

    /** As {@link #wake}, but an idle loop's body may be called on this thread, which saves a context switch. */
    default void runOrWake() {
        wake();
    }

    /** Stops the loop. If it is running, waits for one last call of the body. Must not be called from the body. */
    void close();
}
