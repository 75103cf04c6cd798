package io.garboard.core.wal;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown if the member cannot start from its data, for example because the WAL does not match the backend. */
public final class UnusableDataException extends IOException {

    private static final long serialVersionUID = 1L;

    public UnusableDataException(String message) {
        this(message, null);
    }

    public UnusableDataException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
