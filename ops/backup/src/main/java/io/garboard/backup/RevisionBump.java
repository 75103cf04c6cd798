package io.garboard.backup;

import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * How far a restore has to raise the revision for watchers to list again.
 *
 * @param restored the revision that is restored
 * @param highest of any history in the store. A restored cluster has another id, but the same clients
 */
public record RevisionBump(long restored, long highest) {

    /** Covers the writes that no backup has. */
    private static final long MARGIN = 1_000_000_000;

    public static RevisionBump of(Catalog catalog, long restored) {
        return new RevisionBump(
                restored,
                LongStream.concat(
                                catalog.files().stream().mapToLong(BackupFile::revision),
                                catalog.proofs().stream().mapToLong(Proof::revision))
                        .reduce(restored, Math::max));
    }

    /** The same, also beyond restored clusters that may have served clients and wrote no backup. */
    public static RevisionBump of(Catalog catalog, List<RestoreRecord> records, long restored) {
        long highest = of(catalog, restored).highest;
        return new RevisionBump(
                restored, records.stream().mapToLong(RestoreRecord::revision).reduce(highest, Math::max));
    }

    /** To a multiple of the margin, so that machines agree even if a few more files arrive between their restores. */
    public long auto() {
        return (highest / MARGIN + 2) * MARGIN - restored;
    }

    /** Present if a bump by so many revisions falls short. */
    public Optional<String> warning(long revisions) {
        if (revisions == 0 || restored + revisions > highest) {
            return Optional.empty();
        }
        return Optional.of("the cluster will start at revision " + (restored + revisions)
                + ", but clients may have seen revision " + highest
                + ", which is in the backups. Their watches would miss"
                + " new writes: restore again with --bump-revision auto, or restart every client");
    }
}
