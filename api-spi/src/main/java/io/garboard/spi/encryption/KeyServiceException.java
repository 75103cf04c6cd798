package io.garboard.spi.encryption;

import java.io.Serial;

/**
 * A failure of a key encryption service. The message is for an operator: it names the service (a path, socket or
 * address), the key id if there is one, what was expected, and what to do. Neither the message nor the cause may
 * contain a secret, a token, a PIN or a KEK.
 */
public final class KeyServiceException extends Exception {

    /** The kind of failure, which tells the caller whether a retry can help. */
    public enum Kind {
        /**
         * The service is unreachable, overloaded, sealed, starting or unhealthy, or the call timed out. The caller
         * should retry with backoff.
         */
        UNAVAILABLE,
        /**
         * The service rejected the call: missing authorization, a disabled key, a key file that other users can read,
         * or a bad configuration. A retry can succeed after an operator has fixed the cause.
         */
        REFUSED,
        /**
         * The service cannot unwrap these bytes: it does not have the key that wrapped them, or the bytes or the
         * context were changed. A retry helps only if the key is restored.
         */
        WRONG_KEY,
        /**
         * The response violates the protocol: it has no key id, does not match the request, or cannot be parsed. The
         * service is broken or of the wrong type. Treat it as down.
         */
        INVALID_ANSWER
    }

    @Serial
    private static final long serialVersionUID = 1;

    private final Kind kind;

    public KeyServiceException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public KeyServiceException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
