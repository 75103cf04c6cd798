package io.garboard.core.storage;

import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.WriteBatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits batches directly, without the {@link BackendCommitLoop}. Used at startup, and to fill a new backend from a
 * snapshot, a backup or another backend.
 */
public final class DirectCommits {

    private static final Logger LOG = LoggerFactory.getLogger(DirectCommits.class);

    /** The maximum number of retries of a commit. With exponential backoff, they take about ten seconds in total. */
    private static final int RETRIES = 10;

    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private DirectCommits() {}

    /** Commits the batch, and retries TRANSIENT failures. FULL fails at once, so that the caller can free space. */
    public static void commit(StateMachineStorage backend, WriteBatch batch) throws StorageException {
        for (int retries = 0; ; retries++) {
            try {
                backend.commit(batch);
                return;
            } catch (StorageException e) {
                if (e.kind() != StorageException.Kind.TRANSIENT || retries == RETRIES) {
                    throw e;
                }
                if (retries == 0) {
                    LOG.warn("the backend refused a commit, retrying: {}", e.getMessage());
                }
                LockSupport.parkNanos(FIRST_PAUSE_NANOS << retries);
            }
        }
    }
}
