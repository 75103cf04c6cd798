package io.garboard.backend.lmdb;

import java.io.Serial;

/** Signals that a data file violates LMDB's format. The message describes the corruption. */
final class DamagedException extends Exception {

    @Serial
    private static final long serialVersionUID = 1;

    DamagedException(String message) {
        super(message);
    }

    /** Throws an exception that names the page, unless the condition {@code good} holds. */
    static void unless(boolean good, long page, String message) throws DamagedException {
        if (!good) {
            throw new DamagedException("page " + page + " " + message);
        }
    }
}
