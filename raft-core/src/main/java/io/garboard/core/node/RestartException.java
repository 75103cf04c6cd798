package io.garboard.core.node;

/** Stops a member that is sound, but can go on only in a new process. The message tells the operator why. */
public final class RestartException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public RestartException(String message) {
        super(message);
    }
}
