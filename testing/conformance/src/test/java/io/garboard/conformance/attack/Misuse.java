package io.garboard.conformance.attack;

/** One way to be a burden to a server. */
@FunctionalInterface
interface Misuse {

    /**
     * Goes on until the time is over, and leaves nothing open. What the server does about it is its own affair, unless it
     * is the misuse of honest clients: then an exception or AssertionError says that one of them was not served.
     *
     * @param untilNanos as {@link System#nanoTime} counts
     */
    void run(Victim victim, long untilNanos) throws Exception;
}
