package io.garboard.lifecycle.startup;

import io.garboard.core.peer.Survey;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.Waiting;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The inputs to a self-managed member's start decision that come from its peers and the backup store.
 *
 * @param candidateId the member id under which this process would join
 * @param quiet whether no running member, listed in the flags or not, has contacted this one recently
 * @param wasMember whether a cluster has had this peer URL since the data was lost; external membership only
 * @param backups null until {@link Step.ListBackups} has asked for it, since listing the store is costly
 * @param prepared whether this member is prepared for the restore setting, or has stopped for it
 * @param obstacle why {@link Step.PrepareRestore} has just failed; null if it has not
 */
public record Peers(
        Survey survey,
        long candidateId,
        boolean quiet,
        boolean wasMember,
        Backups.@Nullable Listing backups,
        boolean prepared,
        @Nullable Waiting obstacle) {

    Peers with(Backups.Listing listing) {
        return new Peers(survey, candidateId, quiet, wasMember, listing, prepared, obstacle);
    }

    /** Decides by the backup store's contents, or asks for them first. */
    Step byBackups(Function<Backups.Listing, Step> decision) {
        return backups == null ? new Step.ListBackups() : decision.apply(backups);
    }
}
