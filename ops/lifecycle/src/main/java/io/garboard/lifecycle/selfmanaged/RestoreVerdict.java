package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the peers and the backup store say about a pending restore setting, whether the member runs or not. */
public enum RestoreVerdict {
    /** A peer has carried it out, and this member's data is of the restored cluster. */
    DONE_HERE,
    DONE_BY_PEER,
    REJECTED_BY_PEER,
    /** No peer knows an outcome, so the store decides. */
    STORE_NOT_LISTED,
    STORE_UNREADABLE,
    /** A cluster that this setting restored has written a backup. */
    DONE_IN_STORE,
    IMPOSSIBLE,
    POSSIBLE;

    public static RestoreVerdict of(
            ClusterGoal.Restore setting, long ownClusterId, Survey peers, Backups.@Nullable Listing listing) {
        List<ManagedStatus> informed = peers.where(setting.decision()::isRecordedBy);
        if (!informed.isEmpty()) {
            return informed.stream().anyMatch(peer -> peer.getClusterId() == ownClusterId) ? DONE_HERE : DONE_BY_PEER;
        } else if (!peers.where(setting.rejection()::isRecordedBy).isEmpty()) {
            return REJECTED_BY_PEER;
        } else if (listing == null) {
            return STORE_NOT_LISTED;
        } else if (listing.lineages() == Backups.Lineages.UNKNOWN) {
            return STORE_UNREADABLE;
        } else if (listing.restoreIds().contains(setting.id())) {
            return DONE_IN_STORE;
        }
        return listing.impossible().isEmpty() ? POSSIBLE : IMPOSSIBLE;
    }
}
