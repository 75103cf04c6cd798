package io.garboard.backup;

import java.io.IOException;

/** A failure that says nothing about a backup: the store, the key service or the local disk does not work. See {@link Evidence}. */
public final class OutageException extends IOException {

    private static final long serialVersionUID = 1;

    public OutageException(String message, Throwable cause) {
        super(message, cause);
    }
}
