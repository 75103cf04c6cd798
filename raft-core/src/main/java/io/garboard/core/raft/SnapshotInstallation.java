package io.garboard.core.raft;

import io.garboard.core.raft.Message.SnapshotReady;
import io.garboard.core.raft.Ready.SnapshotInstall;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a snapshot from when {@link RaftCore} accepts it until it is installed. Confined to that class's thread.
 *
 * <p>Invariants: there is at most one at a time, and it appears in one {@link Ready}. Meanwhile the member does not
 * apply, append or campaign, since its log is about to be reset.
 */
final class SnapshotInstallation {

    private final RaftCore core;
    private @Nullable SnapshotInstall snapshot;
    private boolean taken;

    SnapshotInstallation(RaftCore core) {
        this.core = core;
    }

    boolean isUnderWay() {
        return snapshot != null;
    }

    /** Starts to install a snapshot, unless one is being installed, the log has its entries, or this member leads. */
    void offer(SnapshotReady offered) {
        RaftLog log = core.log();
        if (snapshot != null || offered.index() <= log.commitIndex()) {
            return;
        }
        if (log.matches(offered.index(), offered.snapshotTerm())) {
            // The log already has the snapshot's entries, and the snapshot proves that they are committed.
            log.commitTo(offered.index());
        } else if (core.role() != RoleKind.LEADER) {
            if (core.role() != RoleKind.FOLLOWER) {
                core.termState().becomeFollower(core.term(), 0);
            }
            snapshot = new SnapshotInstall(offered.index(), offered.snapshotTerm(), offered.membership());
        }
    }

    boolean hasUntaken() {
        return snapshot != null && !taken;
    }

    /** Returns the snapshot for {@link Ready#snapshot}; null if there is none, or it was returned before. */
    @Nullable
    SnapshotInstall take() {
        SnapshotInstall untaken = taken ? null : snapshot;
        taken = snapshot != null;
        return untaken;
    }

    SnapshotInstall end() {
        SnapshotInstall installed = Objects.requireNonNull(snapshot, "no snapshot is being installed");
        snapshot = null;
        taken = false;
        return installed;
    }
}
