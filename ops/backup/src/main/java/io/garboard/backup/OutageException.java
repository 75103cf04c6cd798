package io.garboard.backup;

import java.io.IOException;

/** A failure of the store, key service or local disk. The backup itself may be intact: see {@link Evidence}. */
public final class OutageException extends IOException {

    private static final long serialVersionUID = 1;

    public OutageException(String message, Throwable cause) {
        super(message, cause);
    }
}
