package io.garboard.core.storage;

import io.garboard.spi.storage.StorageException;

/** Decides whether to retry when a backend commit fails. Called on the storage thread. */
@FunctionalInterface
public interface StorageFaultListener {

    enum Decision {
        /** Retry the batch after a pause; none of it was applied. Not allowed after a CORRUPT failure. */
        RETRY,
        /** Give up: no further batch is committed, and the next {@link BufferedStorage#rotate} throws the failure. */
        STOP
    }

    /**
     * Reports a failed commit or fsync, and returns whether to retry. The result is ignored for an fsync.
     *
     * @param attempts the number of consecutive failures of this batch, starting at 1
     */
    Decision commitFailed(StorageException failure, int attempts);
}
