package io.garboard.backup;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.IsoFields;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which backups expire. The newest full backup and its change files never expire, and neither do the files of
 * the last passed self-test.
 *
 * @param all how long every revision stays restorable
 * @param daily how long the first full backup of each day is kept
 * @param weekly how long the first full backup of each week is kept
 * @param monthly how long the first full backup of each month is kept
 */
public record Retention(Duration all, Duration daily, Duration weekly, Duration monthly) {

    Retention plus(Duration more) {
        return new Retention(all.plus(more), daily.plus(more), weekly.plus(more), monthly.plus(more));
    }

    /**
     * Returns the names of the files that the writer of a timeline may delete. Only that timeline and its ancestors are
     * considered, and files that another current lineage ({@link Catalog#heads}) needs are kept.
     */
    List<String> expired(Catalog store, String timeline, Instant now) {
        Instant keepFrom = now.minus(all);
        Ancestry ancestry = store.ancestry(timeline);
        Ancestry own = store.continued(timeline);
        Catalog catalog = store.only(ancestry::includes);
        Set<BackupFile> kept = windows(catalog, timeline, now);
        for (StoredLineage head : store.heads()) {
            kept.addAll(window(head, now));
            head.files().stream().filter(file -> !own.includes(file)).forEach(kept::add);
        }
        List<StoredLineage> lineages = catalog.lineages();
        kept.addAll(newestProven(lineages));
        kept.addAll(firstFullBackups(lineages, now, daily, LocalDate::toEpochDay));
        kept.addAll(firstFullBackups(
                lineages,
                now,
                weekly,
                day -> 100L * day.get(IsoFields.WEEK_BASED_YEAR) + day.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR)));
        kept.addAll(firstFullBackups(lineages, now, monthly, day -> 100L * day.getYear() + day.getMonthValue()));
        Catalog left = store.only(file -> kept.contains(file) || !ancestry.includes(file));
        List<String> expired = new ArrayList<>();
        catalog.files().stream()
                .filter(file -> !kept.contains(file))
                .map(BackupFile::name)
                .forEach(expired::add);
        Set<Proof> keyrings = lineages.stream()
                .flatMap(lineage -> lineage.files().stream()
                        .filter(file -> file.isFull() && kept.contains(file))
                        .flatMap(full -> lineage.keyringOf(full).stream()))
                .collect(Collectors.toSet());
        for (Proof proof : store.proofs()) {
            if (ancestry.includes(proof.timeline(), proof.index())
                    && !keyrings.contains(proof)
                    && left.files().stream().noneMatch(proof::isOf)) {
                expired.add(proof.name());
            }
        }
        // Delete links last. Without them, the files left by an interrupted run would look like another lineage.
        Set<String> stored = Stream.concat(
                        left.files().stream().map(BackupFile::timeline),
                        keyrings.stream().map(Proof::timeline))
                .collect(Collectors.toSet());
        for (TimelineLink link : store.links()) {
            if (ancestry.includes(link.child())
                    && link.time().isBefore(keepFrom)
                    && stored.stream().noneMatch(left.ancestry(link.parent())::includes)) {
                expired.add(link.name());
            }
        }
        return expired;
    }

    /**
     * Returns the files that restore every revision in the retention window. A replaced lineage expires once a later
     * full backup covers the start of the window.
     */
    private Set<BackupFile> windows(Catalog ancestors, String timeline, Instant now) {
        List<StoredLineage> lineages = ancestors.lineages();
        Instant covered = lineages.stream()
                .flatMap(lineage -> ClockOrder.latestTimes(lineage, now).entrySet().stream())
                .filter(file -> file.getKey().isFull() && !file.getValue().isAfter(now.minus(all)))
                .map(Map.Entry::getValue)
                .max(Comparator.naturalOrder())
                .orElse(Instant.MIN);
        Set<BackupFile> kept = new HashSet<>(window(ancestors.lineage(timeline), now));
        for (StoredLineage lineage : lineages) {
            if (!ClockOrder.latestTimes(lineage, now)
                    .getOrDefault(lineage.last(), now)
                    .isBefore(covered)) {
                kept.addAll(window(lineage, now));
            }
        }
        return kept;
    }

    /** Returns the files from the last full backup before the retention window on, or all files if there is none. */
    private List<BackupFile> window(StoredLineage lineage, Instant now) {
        Map<BackupFile, Instant> times = ClockOrder.latestTimes(lineage, now);
        return lineage.lastFull(full -> !times.getOrDefault(full, now).isAfter(now.minus(all)))
                .map(first -> lineage.only(file -> file.compareTo(first) >= 0))
                .orElse(lineage)
                .files();
    }

    private static List<BackupFile> newestProven(List<StoredLineage> lineages) {
        return lineages.stream()
                .flatMap(lineage -> lineage.newestProof().map(lineage::chainOf).stream())
                .findFirst()
                .orElse(List.of());
    }

    /** Returns each period's first full backup in each lineage, so that old lineages displace no current backups. */
    private static List<BackupFile> firstFullBackups(
            List<StoredLineage> lineages, Instant now, Duration keep, Function<LocalDate, Long> period) {
        return lineages.stream()
                .flatMap(lineage -> firstFullBackups(lineage, now, keep, period).stream())
                .toList();
    }

    /** Returns the first full backup of each period, among those that are younger than {@code keep}. */
    private static List<BackupFile> firstFullBackups(
            StoredLineage lineage, Instant now, Duration keep, Function<LocalDate, Long> period) {
        Map<BackupFile, Instant> times = ClockOrder.latestTimes(lineage, now);
        Set<Long> periods = new HashSet<>();
        return lineage.files().stream()
                .filter(file -> file.isFull() && times.getOrDefault(file, now).isAfter(now.minus(keep)))
                .filter(file -> periods.add(period.apply(LocalDate.ofInstant(file.time(), ZoneOffset.UTC))))
                .toList();
    }
}
