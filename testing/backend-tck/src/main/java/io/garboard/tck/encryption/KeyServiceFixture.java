package io.garboard.tck.encryption;

import java.util.Map;

/**
 * Controls the key service that a provider uses in a test, such as a key file, an HSM token or an in-process server.
 * Each test gets a new fixture, with one key encryption key (KEK).
 */
public interface KeyServiceFixture {

    /** Returns the options with which the provider reaches the service. They must not change during a test. */
    Map<String, String> options();

    /** Makes a new version of the KEK current, as an operator would, without notifying any open client. */
    void rotate() throws Exception;

    /**
     * Removes every version of the KEK except the current one, as an operator would.
     *
     * @return false if the service cannot remove keys; the rule that needs this is then skipped
     */
    default boolean removeOldKeys() throws Exception {
        return false;
    }

    /** Makes the service unreachable, for example by stopping the server or moving the key file. */
    void takeDown() throws Exception;

    /** Makes the service reachable again after {@link #takeDown}, with the same keys. */
    void bringBack() throws Exception;

    /**
     * Makes the service stop responding, so that every call blocks, until {@link #close()}.
     *
     * @return false if the service cannot hang, as with a local key; the rule that needs this is then skipped
     */
    default boolean hang() throws Exception {
        return false;
    }

    /**
     * Returns the maximum number of calls that the kit makes, 10 ms apart, while it waits for recovery after
     * {@link #bringBack}. A client that backs off before reconnecting needs more than one.
     */
    default int recoveryCallsMax() {
        return 3000;
    }

    /** Stops the service. Called once, after the test. */
    void close() throws Exception;
}
