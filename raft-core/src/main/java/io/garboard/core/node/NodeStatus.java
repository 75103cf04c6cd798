package io.garboard.core.node;

import io.garboard.core.raft.MemberProgress;
import io.garboard.core.raft.RoleKind;
import java.util.List;

/**
 * A node's status. The fields are read one by one while the loops run, so they are not an atomic snapshot.
 *
 * @param leaderId 0 if no leader is known
 * @param appliedIndex the last entry whose effects are visible to readers
 * @param firstIndex the first entry that is still in the WAL; {@code lastIndex + 1} if there is none
 * @param lastIndex the last entry on this member's disk
 * @param pendingProposals the number of proposals without an outcome yet
 * @param failedProposals the number of proposals that have failed since startup
 * @param leaderChanges the number of leader changes seen since startup
 * @param walBytesWritten counted since startup
 * @param applyStalled whether committed entries are waiting and none is being applied
 * @param lacksEntries whether the disk has lost entries that are not recovered yet
 * @param logRepaired whether the WAL was corrupt at this startup
 * @param progress the followers' progress at the last tick, ascending by id; empty unless this member is the leader
 */
public record NodeStatus(
        long memberId,
        RoleKind role,
        boolean isLearner,
        long term,
        long leaderId,
        long commitIndex,
        long appliedIndex,
        long firstIndex,
        long lastIndex,
        long pendingProposals,
        long failedProposals,
        long leaderChanges,
        long walBytesWritten,
        boolean applyStalled,
        boolean lacksEntries,
        boolean logRepaired,
        List<MemberProgress> progress) {

    public boolean isLeader() {
        return role == RoleKind.LEADER;
    }
}
