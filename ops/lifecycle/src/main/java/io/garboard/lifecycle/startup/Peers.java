package io.garboard.lifecycle.startup;

import io.garboard.core.peer.Survey;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.Waiting;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The inputs to a self-managed member's start decision that come from its peers and the backup store.
 *
 * @param candidateId the member id under which this process would join
 * @param quiet whether no running member, listed in the flags or not, has contacted this one recently
 * @param wasMember whether a cluster has had this peer URL since the data was lost; external membership only
 * @param backups lists the backup store; called only if the decision depends on the result
 * @param prepared whether this member is prepared for the restore setting, or has stopped for it
 * @param obstacle why {@link Step.PrepareRestore} has just failed; null if it has not
 */
public record Peers(
        Survey survey,
        long candidateId,
        boolean quiet,
        boolean wasMember,
        Supplier<Backups.Listing> backups,
        boolean prepared,
        @Nullable Waiting obstacle) {}
