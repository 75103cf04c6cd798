package io.garboard.core.mvcc;

/**
 * The lease operations that the MVCC store needs; the lease package implements them. Confined to the apply loop, except
 * while the loading thread attaches the stored keys.
 */
public interface LeaseRegistry {

    boolean exists(long leaseId);

    /** Attaches {@code key} to an existing lease. The key must not be attached to another lease. */
    void attach(long leaseId, byte[] key);

    /** Detaches {@code key} from the lease. Does nothing if the lease no longer exists. */
    void detach(long leaseId, byte[] key);
}
