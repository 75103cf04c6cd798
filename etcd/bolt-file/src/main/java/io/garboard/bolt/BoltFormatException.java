package io.garboard.bolt;

import java.io.IOException;
import java.io.Serial;

/** A file is not as bbolt writes it. The message names it and says in what. */
public final class BoltFormatException extends IOException {

    @Serial
    private static final long serialVersionUID = 1;

    BoltFormatException(String message) {
        super(message);
    }
}
