package io.garboard.bolt;

import java.io.IOException;
import java.io.Serial;

/** Thrown if a file is not a valid bbolt database. The message describes the defect. */
public final class BoltFormatException extends IOException {

    @Serial
    private static final long serialVersionUID = 1;

    BoltFormatException(String message) {
        super(message);
    }
}
