package io.garboard.core.node;

/**
 * Stops the member after a fatal error: a failed WAL write or fsync, a broken invariant, or an exception from the state
 * machine. Stopping is safer than diverging or continuing to serve requests.
 */
@FunctionalInterface
public interface FaultHandler {

    /**
     * Ends the process. Only in tests does this return, and the calling loop then stops. Must be thread-safe.
     *
     * @param reason one sentence for the operator: what failed and where
     */
    void halt(String reason, Throwable cause);
}
