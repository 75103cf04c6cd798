package io.garboard.bench.load;

/** Signals that a server's response does not match the request. */
public final class WrongResponseException extends RuntimeException {

    private static final long serialVersionUID = 1;

    public WrongResponseException(String message) {
        super(message);
    }
}
