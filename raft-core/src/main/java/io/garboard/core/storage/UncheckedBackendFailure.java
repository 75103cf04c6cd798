package io.garboard.core.storage;

import io.garboard.spi.storage.StorageException;

/**
 * Wraps an unchecked exception or error from a backend, as the cause of a {@link StorageException}. Unlike a failure
 * that the backend reports, it is no evidence of corrupt data, and a single request may have provoked it.
 */
public final class UncheckedBackendFailure extends RuntimeException {
    private final Throwable thrown;

    public UncheckedBackendFailure(Throwable thrown) {
        super(thrown);
        this.thrown = thrown;
    }

    public Throwable thrown() {
        return thrown;
    }

    /** Throws the cause of {@code failure} if that cause is an {@code UncheckedBackendFailure}. */
    public static void rethrow(Exception failure) {
        if (failure.getCause() instanceof UncheckedBackendFailure unchecked) {
            throw unchecked;
        }
    }
}
