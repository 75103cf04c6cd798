package io.garboard.core.snapshot;

import io.garboard.core.lease.LeaseTable;
import io.garboard.core.mvcc.LoadedKeySpace;
import io.garboard.core.raft.Message;
import io.garboard.core.storage.AppliedPosition;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is ready to be installed: its backend is built and closed. The member {@code fromMemberId} sent the
 * snapshot as the leader of term {@code leaderTerm}.
 *
 * @param loaded null if the heap had no room for it beside the member's current state
 */
public record PreparedSnapshot(
        long fromMemberId,
        long leaderTerm,
        SnapshotMetadata metadata,
        @Nullable Loaded loaded) {

    /** The snapshot's state in memory. */
    public record Loaded(LoadedKeySpace keySpace, LeaseTable leases) {}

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
