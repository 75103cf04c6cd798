package io.garboard.backup;

/**
 * A lineage in the store that the writer's cluster neither continues nor replaces.
 *
 * @param isAhead whether it is this cluster's own past, and has writes that the cluster lost when it went back to older data
 */
public record OtherLineage(String timeline, String description, String ownTimeline, boolean isAhead) {

    static OtherLineage of(Catalog catalog, String timeline, String own, long clusterId) {
        BackupHistory other = catalog.history(timeline);
        BackupFile end = other.last();
        Ancestry theirs = catalog.ancestry(timeline);
        // A clone also has writes that this cluster lacks, but made them while this cluster went on.
        boolean isAhead = end.history().clusterId() == clusterId
                && catalog.files().stream()
                        .filter(catalog.ancestry(own)::includes)
                        .allMatch(file -> theirs.includes(file)
                                ? file.revision() < end.revision()
                                : !file.time().isBefore(end.time()));
        return new OtherLineage(timeline, other.describe(), own, isAhead);
    }
}
