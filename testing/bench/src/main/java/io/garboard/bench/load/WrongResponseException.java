package io.garboard.bench.load;

public final class WrongResponseException extends RuntimeException {

    private static final long serialVersionUID = 1;

    public WrongResponseException(String message) {
        super(message);
    }
}
