package io.garboard.core.peer;

/** Thrown if bytes are not a valid message of this protocol version. The connection can no longer be trusted. */
public final class MalformedMessageException extends Exception {

    private static final long serialVersionUID = 1;

    public MalformedMessageException(String message) {
        super(message);
    }
}
