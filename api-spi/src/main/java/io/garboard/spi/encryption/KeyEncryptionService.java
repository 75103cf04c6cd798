package io.garboard.spi.encryption;

import java.util.Arrays;

/**
 * An open key encryption service. It wraps small secrets with local or remote key encryption keys (KEKs), which it
 * never reveals.
 *
 * <h2>Secrets, contexts, key ids</h2>
 * A secret has 1 to {@link #SECRET_BYTES_MAX} arbitrary bytes. A context has 0 to {@link #CONTEXT_BYTES_MAX} bytes and
 * is not confidential. A secret that was wrapped with one context must not unwrap with another; a service without
 * associated data uses {@link ContextBinding} to ensure this. Wrapping the same secret twice gives different bytes. A
 * key id uniquely identifies a version of the KEK, and has 1 to {@link #KEY_ID_BYTES_MAX} bytes of UTF-8 without
 * control characters. It is shown to operators, and is not confidential.
 *
 * <h2>Rotation</h2>
 * The KEK is rotated in the service, without notice to Garboard. From then on {@link #check} and {@link #wrap} report
 * the new version's id. Secrets that older versions wrapped still unwrap until the operator removes those versions.
 * Garboard detects the new id and rewraps its keyring.
 *
 * <h2>Threads and timeouts</h2>
 * All methods must be thread-safe. A call may block for about {@link KeyServiceConfig#timeoutMillis}, including the
 * time to connect, and must then fail with UNAVAILABLE. Calls are never made on the path of a client's request. A call
 * on an interrupted thread may fail at once with UNAVAILABLE, and must leave the interrupt flag set. A service does not
 * queue calls, and retries only where its protocol requires it: retries are the caller's job.
 *
 * <h2>Wiping</h2>
 * A service must not change or retain an array that it is passed. It returns new arrays, which the caller wipes. Before
 * a call returns, the service overwrites every copy of a secret or KEK that it made and can reach. It never converts a
 * secret or KEK to a String, or includes one in {@code toString}, a message or a log line.
 *
 * <h2>Errors</h2>
 * See {@link KeyServiceException.Kind}. The only other exceptions are {@link IllegalArgumentException} for sizes out of
 * range, and {@link IllegalStateException} after {@link #close}. A failed call changes nothing. The service must
 * recover without being reopened, once the network, socket or file is available again.
 */
public interface KeyEncryptionService extends AutoCloseable {

    /** The maximum length of a secret. Every service must support it. */
    int SECRET_BYTES_MAX = 256;

    /** The maximum length of a context. Every service must support it. */
    int CONTEXT_BYTES_MAX = 1024;

    /** The maximum length of a key id, in bytes of UTF-8. */
    int KEY_ID_BYTES_MAX = 1024;

    /**
     * Validates the sizes of a secret and its context. A helper for implementations.
     *
     * @throws IllegalArgumentException if the secret is empty or too long, or the context too long
     */
    static void checkSizes(byte[] secret, byte[] context) {
        if (secret.length == 0 || secret.length > SECRET_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "secret of " + secret.length + " bytes (expected: 1 to " + SECRET_BYTES_MAX + ")");
        }
        if (context.length > CONTEXT_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "context of " + context.length + " bytes (expected: 0 to " + CONTEXT_BYTES_MAX + ")");
        }
    }

    /**
     * Wraps {@code secret} with the current KEK.
     *
     * @return the wrapped bytes and the id of the key that wrapped them
     * @throws KeyServiceException UNAVAILABLE, REFUSED, INVALID_ANSWER
     */
    WrappedKey wrap(byte[] secret, byte[] context) throws KeyServiceException;

    /**
     * Unwraps a secret that any service with the same keys has wrapped, even on another machine or years ago.
     *
     * @return the secret, in a new array that the caller must wipe
     * @throws KeyServiceException WRONG_KEY if the key is unknown or removed, or if the bytes, key id or context were
     *     changed (a service need not distinguish these, and may ignore a changed key id if it still returns the right
     *     secret); UNAVAILABLE, REFUSED, INVALID_ANSWER
     */
    byte[] unwrap(WrappedKey wrapped, byte[] context) throws KeyServiceException;

    /**
     * Rewraps a secret with the current KEK. The default unwraps and then wraps it. Override this if the service can
     * rewrap without revealing the secret.
     *
     * @throws KeyServiceException as for {@link #unwrap} and {@link #wrap}
     */
    default WrappedKey rewrap(WrappedKey wrapped, byte[] context) throws KeyServiceException {
        byte[] secret = unwrap(wrapped, context);
        try {
            return wrap(secret, context);
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
    }

    /**
     * Checks that a {@link #wrap} would probably succeed now, and reports the current key. It is called every few
     * seconds to minutes, so it must be cheap. It must not return a cached result: contact the remote service, or check
     * the key file.
     *
     * @throws KeyServiceException UNAVAILABLE, REFUSED, INVALID_ANSWER
     */
    KeyServiceStatus check() throws KeyServiceException;

    /**
     * Returns a line for {@code garboard status} if the service's credentials are known to expire soon, and otherwise
     * an empty string. It is called every second, so it must neither block nor contact the service.
     */
    default String expiryWarning() {
        return "";
    }

    /**
     * Closes connections and wipes any keys in memory. Calls in progress succeed or fail with UNAVAILABLE, and later
     * calls throw {@link IllegalStateException}. Idempotent.
     */
    @Override
    void close();
}
