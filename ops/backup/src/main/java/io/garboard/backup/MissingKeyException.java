package io.garboard.backup;

import io.garboard.spi.encryption.KeyServiceException;
import java.io.IOException;

/** What is encrypted cannot be read, since a key is not there; the message names it. */
public final class MissingKeyException extends IOException {

    private static final long serialVersionUID = 1;

    MissingKeyException(String message, Throwable cause) {
        super(message, cause);
    }

    /** What a failure to unwrap means: a service that is only away may still have the key, and is asked again. */
    public static IOException of(String message, KeyServiceException cause) {
        return switch (cause.kind()) {
            case UNAVAILABLE, INVALID_ANSWER -> new IOException(message, cause);
            case REFUSED, WRONG_KEY -> new MissingKeyException(message, cause);
        };
    }
}
