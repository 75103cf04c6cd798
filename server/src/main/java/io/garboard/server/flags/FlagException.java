package io.garboard.server.flags;

import java.io.Serial;

/** Signals that the command line or the environment cannot be parsed. The message is for the operator. */
public final class FlagException extends Exception {

    @Serial
    private static final long serialVersionUID = 1;

    public FlagException(String message) {
        super(message);
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
