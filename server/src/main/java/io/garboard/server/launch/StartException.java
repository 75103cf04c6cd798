package io.garboard.server.launch;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/** The server cannot start. The message is a sentence for the operator. */
public final class StartException extends Exception {

    @Serial
    private static final long serialVersionUID = 1;

    private final int exitCode;

    public StartException(String message) {
        super(message);
        this.exitCode = ExitCode.START_FAILED;
    }

    public StartException(String message, Throwable cause) {
        this(message, cause, ExitCode.START_FAILED);
    }

    public StartException(String message, @Nullable Throwable cause, int exitCode) {
        super(message, cause);
        this.exitCode = exitCode;
    }

    public int exitCode() {
        return exitCode;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
