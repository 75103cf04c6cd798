package io.garboard.lifecycle.startup;

import io.garboard.core.peer.Survey;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.Waiting;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a self-managed member has learned from outside.
 *
 * @param candidateId under which this process would join
 * @param quiet whether no running member has called for a while: one that the flags do not name could
 * @param wasMember whether a cluster has had this peer URL since the data was lost; only known with external membership
 * @param backups asked only if the decision depends on it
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
