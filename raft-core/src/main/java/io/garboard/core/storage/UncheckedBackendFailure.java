package io.garboard.core.storage;

import io.garboard.spi.storage.StorageException;

/**
 * The cause of a {@link StorageException} that stands for a backend's unchecked exception or error. Unlike a failure that the
 * backend reports, it says nothing about the stored data, and one request may have provoked it.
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

    /** Throws the unchecked failure behind {@code failure}, if there is one. */
    public static void rethrow(Exception failure) {
        if (failure.getCause() instanceof UncheckedBackendFailure unchecked) {
            throw unchecked;
        }
    }
}
