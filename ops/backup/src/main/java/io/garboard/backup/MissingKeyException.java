package io.garboard.backup;

import java.io.IOException;

/** What is encrypted cannot be read, since a key is not there; the message names it. */
public final class MissingKeyException extends IOException {

    private static final long serialVersionUID = 1;

    MissingKeyException(String message, Throwable cause) {
        super(message, cause);
    }
}
