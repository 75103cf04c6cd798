package io.garboard.core.task;

/** A {@link Body} that is called again and again. The methods are for any thread. */
public interface Loop {

    /** What a loop does. Calls never overlap, and each sees the effects of the one before. */
    @FunctionalInterface
    interface Body {

        /**
         * Does a bounded piece of work.
         *
         * @return after how many nanoseconds to call it again unless woken: 0 if there is more to do now,
         *     {@link Long#MAX_VALUE} if nothing but a call of {@link Loop#wake} brings more
         */
        long step();
    }

    /** Begins to call the body. Once. */
    void start();

    /** The body has something to do: it is called soon, even if it is being called right now. Cheap; never blocks. */
    void wake();

    /** As {@link #wake}, but an idle loop's body may be called on this thread, which saves a context switch. */
    default void runOrWake() {
        wake();
    }

    /** Calls the body one last time and waits until that has returned. Not from the body itself. */
    void close();
}
