package io.garboard.core.startup;

import io.garboard.core.selfmanaged.Backups;
import io.garboard.core.selfmanaged.Survey;
import java.util.function.Supplier;

/**
 * What a self-managed member has learned from outside.
 *
 * @param candidateId under which this process would join
 * @param quiet whether no running member has called for a while: one that the flags do not name could
 * @param wasMember whether a cluster has had this peer URL since the data was lost; only known with external membership
 * @param backups asked only if the decision depends on it
 * @param prepared whether this member is prepared for the restore setting, or has stopped for it
 * @param obstacle why {@link Step.PrepareRestore} has just failed; empty if it has not
 */
public record Peers(
        Survey survey,
        long candidateId,
        boolean quiet,
        boolean wasMember,
        Supplier<Backups.Listing> backups,
        boolean prepared,
        String obstacle) {}
