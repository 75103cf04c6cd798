package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.peer.wire.StagedRestore;
import io.garboard.core.peer.wire.StoredBackups;
import io.garboard.core.wal.WalIdentity;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The backup store, as a self-managed member needs it. Every method blocks. */
public interface Backups {

    /** How many current histories the store has. */
    enum Histories {
        NONE,
        ONE,
        /** One, which some cluster is still writing. */
        IN_USE,
        SEVERAL,
        UNKNOWN
    }

    /**
     * What the store holds.
     *
     * @param detail the histories if there are several; the error if they are unknown
     * @param restoreIds of the restore settings whose clusters have written a backup
     * @param impossible why no files match the restore setting; empty if some do, or there is no setting
     * @param revision the highest of the current histories; 0 if there is none
     */
    record Listing(Histories histories, String detail, Set<String> restoreIds, String impossible, long revision) {

        public Listing(Histories histories, String detail, Set<String> restoreIds, String impossible) {
            this(histories, detail, restoreIds, impossible, 0);
        }

        public static final Listing EMPTY = new Listing(Histories.NONE, "", Set.of(), "");

        public static Listing unknown(String error) {
            return new Listing(Histories.UNKNOWN, error, Set.of(), "");
        }
    }

    /** Sets the member's data aside. */
    @FunctionalInterface
    interface Reset {
        void run() throws IOException;
    }

    Listing list(ClusterGoal.@Nullable Restore setting);

    /** How far the backups continue the running member's data. Returns within seconds; neither listed nor an error while a response is awaited. */
    StoredBackups furthest(long ownRevision);

    /** Restores beside the member's data, and tries the keys. Leaves a running member the disk space that it needs. */
    StagedRestore stage(ClusterGoal.Restore setting, String backend) throws IOException;

    /** Tries this member's key service on what the founder has staged. */
    void checkKeys(StagedRestore staged) throws IOException;

    /** Makes {@link #list} report the setting as impossible from now on. */
    void recordRejection(ClusterGoal.Restore setting) throws IOException;

    /**
     * Why the running member's data must not be served: a restore has replaced it. Null if none has.
     *
     * @throws IOException within seconds if the store does not answer. A later call gets the late answer
     */
    @Nullable
    Waiting superseded() throws IOException;

    /**
     * Puts a restored engine and its WAL into the data directory, with a revision above any that clients have seen. Uses what
     * was staged, if that is still the state which the setting means.
     *
     * @param setting null for the newest state
     * @param reset to be run once the state has been read and its keys are known to work, and before the member's data is touched
     */
    void restore(
            ClusterGoal.@Nullable Restore setting,
            String backend,
            WalIdentity identity,
            ClusterMember founder,
            Reset reset)
            throws IOException;

    /** From {@link #superseded}: a restore is ahead of this data, and the store does not say whose it is. */
    final class InDoubtException extends IOException {
        private static final long serialVersionUID = 1;

        public InDoubtException(String message, IOException cause) {
            super(message, cause);
        }
    }
}
