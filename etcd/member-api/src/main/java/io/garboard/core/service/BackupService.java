package io.garboard.core.service;

import io.garboard.core.command.BackupLineage;
import io.garboard.core.command.BackupMark;
import io.garboard.etcd.rpc.HashKVResponse;

/** The operations that automatic backups need from a member. Thread-safe; no method blocks. */
public interface BackupService {

    /** Reads the revision linearizably, so it includes every write that any member acknowledged before this call. */
    void revision(ResponseCallback<Long> callback);

    /**
     * Whether this member should write the backups. The named member always returns true. The leader does if no member
     * is named, or the named one is missing, unreachable or receiving a snapshot. So two members may both return true.
     *
     * @param name the name of the preferred member; empty for the leader
     */
    boolean isChosen(String name);

    /** Whether the cluster has established that all members run a release that supports {@link #mark}. */
    boolean canMark();

    /**
     * Records in the replicated state that a member has started a timeline (its turn at writing backups), or has
     * captured a backup file. The mark took effect if its timeline is the last one in the response.
     */
    void mark(BackupMark mark, ResponseCallback<BackupLineage> callback);

    /**
     * Streams a snapshot in etcd's file format that has only the key space rows after a revision, and all other state
     * in full. Fails with COMPACTED if rows after that revision may be gone.
     *
     * @param revision 0 for all rows
     * @param onReady called on any thread when there is something to poll
     */
    SnapshotStream changesAfter(long revision, Runnable onReady);

    /**
     * Hashes the key space at the current revision like {@link MaintenanceService#hashKv}, but always excludes the rows
     * that a compaction is about to delete, so that a copy of the state has the same hash.
     */
    void hashKv(ResponseCallback<HashKVResponse> callback);
}
