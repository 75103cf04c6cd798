package io.garboard.core.member.state;

import io.garboard.core.node.FaultHandler;
import io.garboard.core.storage.StorageFaultListener;
import io.garboard.spi.storage.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Retries a commit after a transient error or a full disk, and otherwise halts the member. Runs on the commit loop. */
record BackendFaults(FaultHandler faults) implements StorageFaultListener {

    private static final Logger LOG = LoggerFactory.getLogger(BackendFaults.class);

    @Override
    public Decision commitFailed(StorageException failure, int attempts) {
        return switch (failure.kind()) {
            case TRANSIENT, FULL -> {
                if (attempts == 1 || attempts % 100 == 0) {
                    LOG.error(
                            "the backend failed to commit, retrying: attempts={} reason={}",
                            attempts,
                            failure.getMessage());
                }
                yield Decision.RETRY;
            }
            case CORRUPT, REFUSED -> {
                faults.halt("the backend failed: " + failure.getMessage(), failure);
                yield Decision.STOP;
            }
        };
    }
}
