package io.garboard.core.snapshot;

import io.garboard.core.lease.LeaseTable;
import io.garboard.core.mvcc.LoadedKeySpace;
import io.garboard.core.raft.Message;
import io.garboard.core.storage.AppliedPosition;

/**
 * A snapshot that is ready to be installed: its backend is built and closed, and its key index and leases are loaded.
 * The member {@code fromMemberId} sent the snapshot as the leader of term {@code leaderTerm}.
 */
public record PreparedSnapshot(
        long fromMemberId, long leaderTerm, SnapshotMetadata metadata, LoadedKeySpace keySpace, LeaseTable leases) {

    /** Returns the last entry that the snapshot includes. */
    public AppliedPosition position() {
        return new AppliedPosition(metadata.index(), metadata.term());
    }

    /** Returns the message that tells this member's Raft loop that the snapshot is ready. */
    Message.SnapshotReady announcementTo(long memberId) {
        return new Message.SnapshotReady(
                fromMemberId, memberId, leaderTerm, metadata.index(), metadata.term(), metadata.membership());
    }
}
