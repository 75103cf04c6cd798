package io.garboard.backup;

import io.garboard.spi.backup.BackupStore;
import io.garboard.spi.backup.BackupStore.StoredFile;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The listing of a store, and the histories that it holds. Immutable. */
public record Catalog(List<BackupFile> files, List<Proof> proofs, List<TimelineLink> links) {
    public Catalog {
        files = files.stream().sorted().toList();
        proofs = proofs.stream()
                .sorted(Comparator.comparingLong(Proof::index).thenComparing(Proof::time))
                .toList();
        links = List.copyOf(links);
    }

    /** What there is now; files of other names are somebody else's. */
    public static Catalog read(BackupStore store) throws IOException {
        List<BackupFile> files = new ArrayList<>();
        Builder catalog = new Builder(files::add);
        StoreListing.forEach(store, "", StoreListing.END, catalog::add);
        return catalog.build(files);
    }

    /** The same with {@linkplain Outline spans}, as a member needs it. */
    static Catalog outline(BackupStore store) throws IOException {
        return outline(store, file -> {});
    }

    /** The same, and shows every file to {@code visitor}. */
    public static Catalog outline(BackupStore store, Consumer<StoredFile> visitor) throws IOException {
        return outline(store, "", visitor);
    }

    /** An outline of what is dated at or after a time. */
    static Catalog since(BackupStore store, Instant time) throws IOException {
        return outline(store, BackupFile.text(time), file -> {});
    }

    private static Catalog outline(BackupStore store, String after, Consumer<StoredFile> visitor) throws IOException {
        Outline outline = new Outline();
        Builder catalog = new Builder(outline::add);
        StoreListing.forEach(store, after, StoreListing.END, visitor.andThen(catalog::add));
        return catalog.build(outline.finish()).expandForks(store);
    }

    /** Only a part of such a span belongs to the linked timeline. */
    private Catalog expandForks(BackupStore store) throws IOException {
        return expand(store, span -> links.stream()
                .anyMatch(link -> link.parent().equals(span.timeline())
                        && span.afterIndex() < link.index()
                        && link.index() < span.index()));
    }

    /** Without spans in a timeline's newest chain, and from the first of the {@code known} files on. */
    Catalog expandNewest(BackupStore store, String timeline, List<BackupFile> known) throws IOException {
        Catalog forked = expandForks(store);
        long from = Stream.concat(known.stream(), forked.history(timeline).lastFull(full -> true).stream())
                .mapToLong(BackupFile::index)
                .min()
                .orElse(0);
        Ancestry own = continued(timeline);
        return forked.expand(store, span -> span.index() >= from && own.includes(span));
    }

    /** Without spans around a point, so that a plan ends where it would in the whole listing. */
    public Catalog expandAround(BackupStore store, RestoreTarget target) throws IOException {
        return expand(
                store,
                span -> (target instanceof RestoreTarget.AtTime at
                                && Outline.period(at.time()) == Outline.period(span.time()))
                        || (target instanceof RestoreTarget.AtRevision by
                                && span.after() <= by.revision()
                                && by.revision() <= span.revision()));
    }

    private Catalog expand(BackupStore store, Predicate<BackupFile> wanted) throws IOException {
        return files.stream().filter(BackupFile::isSpan).anyMatch(wanted)
                ? new Catalog(Evidence.reach(() -> Outline.expand(store, files, wanted)), proofs, links)
                : this;
    }

    static Catalog of(BackupStore.Page page) {
        List<BackupFile> files = new ArrayList<>();
        Builder catalog = new Builder(files::add);
        page.files().forEach(catalog::add);
        return catalog.build(files);
    }

    /** Shares what the files have in common, to save memory. */
    private static final class Builder {
        private final Consumer<BackupFile> files;
        private final List<Proof> proofs = new ArrayList<>();
        private final List<TimelineLink> links = new ArrayList<>();
        private final Map<BackupFile.History, BackupFile.History> histories = new HashMap<>();
        private final Map<String, String> timelines = new HashMap<>();
        private final Map<BackupFile.Keys, BackupFile.Keys> keys = new HashMap<>();

        Builder(Consumer<BackupFile> files) {
            this.files = files;
        }

        void add(StoredFile stored) {
            BackupFile.parse(stored.name()).map(this::shared).ifPresentOrElse(files, () -> {
                Proof.parse(stored.name()).ifPresent(proofs::add);
                TimelineLink.parse(stored.name()).ifPresent(links::add);
            });
        }

        private BackupFile shared(BackupFile file) {
            return new BackupFile(
                    file.time(),
                    file.revision(),
                    file.after(),
                    histories.computeIfAbsent(file.history(), first -> first),
                    timelines.computeIfAbsent(file.timeline(), first -> first),
                    file.afterIndex(),
                    file.index(),
                    keys.computeIfAbsent(file.keys(), first -> first));
        }

        Catalog build(List<BackupFile> collected) {
            return new Catalog(collected, proofs, links);
        }
    }

    /** Those of one cluster. */
    public Catalog of(long clusterId) {
        return only(file -> file.history().clusterId() == clusterId);
    }

    Catalog only(Predicate<BackupFile> wanted) {
        return new Catalog(files.stream().filter(wanted).toList(), proofs, links);
    }

    Catalog with(TimelineLink link) {
        return new Catalog(
                files, proofs, Stream.concat(links.stream(), Stream.of(link)).toList());
    }

    /** What a timeline continues or replaces. */
    Ancestry ancestry(String timeline) {
        return Ancestry.of(
                timeline, Stream.concat(links.stream(), format2Links().stream()).toList());
    }

    /** What a timeline continues. */
    Ancestry continued(String timeline) {
        return Ancestry.of(
                timeline, links.stream().filter(TimelineLink::continues).toList());
    }

    /**
     * Format 2 has no links. A history of it counts as replaced only by one of the same cluster that starts where it
     * ends or later, in both time and revision. An emptied member's never does.
     */
    private List<TimelineLink> format2Links() {
        Collection<List<BackupFile>> histories = files.stream()
                .filter(BackupFile::isFormat2)
                .collect(Collectors.groupingBy(BackupFile::timeline))
                .values();
        List<TimelineLink> implied = new ArrayList<>();
        for (List<BackupFile> older : histories) {
            BackupFile end = older.get(older.size() - 1);
            for (List<BackupFile> newer : histories) {
                BackupFile start = newer.get(0);
                if (start.history().clusterId() == end.history().clusterId()
                        && start.history().begin().isAfter(end.history().begin())
                        && !start.history().begin().isBefore(end.time())
                        && start.revision() >= end.revision()) {
                    implied.add(new TimelineLink(start.time(), start.timeline(), false, end.timeline(), end.index()));
                }
            }
        }
        return implied;
    }

    /** The files of a timeline and of those that it continues. */
    public BackupHistory history(String timeline) {
        Ancestry continued = continued(timeline);
        return new BackupHistory(
                timeline,
                files.stream().filter(continued::includes).toList(),
                proofs.stream()
                        .filter(proof -> continued.includes(proof.timeline(), proof.index()))
                        .toList());
    }

    /** The histories that nothing descends from, most recently written first. */
    public List<BackupHistory> heads() {
        Map<String, BackupFile> tips = new HashMap<>();
        files.forEach(file -> tips.put(file.timeline(), file));
        Map<BackupFile, Ancestry> heads = new LinkedHashMap<>();
        for (BackupFile tip : tips.values().stream()
                .sorted(Comparator.comparing(BackupFile::time)
                        .thenComparing(Comparator.naturalOrder())
                        .reversed())
                .toList()) {
            if (heads.values().stream().noneMatch(head -> head.includes(tip))) {
                Ancestry ancestry = ancestry(tip.timeline());
                heads.keySet().removeIf(ancestry::includes);
                heads.put(tip, ancestry);
            }
        }
        return heads.keySet().stream().map(tip -> history(tip.timeline())).toList();
    }

    /** The heads, then the histories that they replace. */
    public List<BackupHistory> histories() {
        List<BackupHistory> all = new ArrayList<>();
        Catalog rest = this;
        while (!rest.files.isEmpty()) {
            for (BackupHistory head : rest.heads()) {
                all.add(history(head.timeline()));
                Ancestry continued = continued(head.timeline());
                rest = rest.only(file -> !continued.includes(file));
            }
        }
        return all;
    }

    /**
     * The history that a timeline belongs to. A timeline ends with each leader change, so an older id selects what
     * continues it.
     *
     * @throws IOException if there is none, or several continue it
     */
    public BackupHistory find(String timeline) throws IOException {
        List<BackupHistory> found = new ArrayList<>();
        for (BackupHistory history : histories()) {
            if (history.timeline().equals(timeline)) {
                return history;
            }
            if (continued(history.timeline()).includes(timeline)) {
                found.add(history);
            }
        }
        if (found.size() != 1) {
            throw new IOException(
                    (found.isEmpty() ? "the store has no timeline " : "several lineages continue timeline ") + timeline
                            + ": use an id that garboard backup list prints");
        }
        return found.get(0);
    }
}
