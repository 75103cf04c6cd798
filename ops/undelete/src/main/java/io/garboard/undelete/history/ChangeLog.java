package io.garboard.undelete.history;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Lists the changes to the selected keys, oldest first, across segments that may overlap or leave gaps. */
public final class ChangeLog implements Segment.Listener {
    /** The age at which a time estimate is stale. The control plane renews its Leases more often than this. */
    private static final Duration CLOCK_AGE_MAX = Duration.ofSeconds(30);

    private final Selection selection;
    private final Spool spool;
    private final Spool.Part values;
    private final Printer printer;
    private final Map<ByteString, Previous> keys = new HashMap<>();

    /** The keys that existed before a gap in the history, and have not been seen since the gap. */
    private final Set<ByteString> unconfirmed = new TreeSet<>(KeyRange.ORDER);

    private long start;
    private long reached;
    private @Nullable Instant clock;

    public interface Printer {
        void change(Change change);

        /** Reports that the revisions between the given two are unavailable. {@code after} is 0 for the first gap. */
        void gap(long after, long next);
    }

    /** A key's previous version. {@code intactAt} is the revision before the object became Terminating, or 0. */
    private record Previous(Spool.Stored version, long intactAt) {}

    private ChangeLog(Selection selection, Spool spool, Printer printer) {
        this.selection = selection;
        this.spool = spool;
        this.values = spool.newPart(() -> keys.values().stream().map(Previous::version));
        this.printer = printer;
    }

    /** Lists the changes in the backups, from the last full one before {@code since}, then in the live cluster. */
    public static void list(Sources sources, Selection selection, Instant since, Spool spool, Printer printer)
            throws IOException {
        ChangeLog log = new ChangeLog(selection, spool, printer);
        for (Segment segment : Lists.reverse(sources.savedSince(since))) {
            segment.scan(selection, log);
        }
        if (sources.withMember()) {
            new MemberSegment(sources.cluster()).scan(selection, log);
        }
    }

    @Override
    public void start(long revision) {
        start = revision;
        if (start > reached) {
            printer.gap(reached, start);
            unconfirmed.addAll(keys.keySet());
            clock = null;
        }
    }

    @Override
    public void time(long revision, Instant time) {
        if (revision >= Math.max(start, reached)) {
            clock = time;
        }
    }

    @Override
    public void row(Row row) throws IOException {
        if (row.revision() > start) {
            closeGap();
        } else if (!row.isDeletion()) {
            unconfirmed.remove(row.key());
        }
        if (row.revision() <= reached) {
            return;
        }
        ByteString key =
                ByteString.copyFrom(row.key().asReadOnlyByteBuffer()); // Copied, so as not to pin a large response.
        if (row.isDeletion()) {
            deleted(key, row);
        } else {
            written(key, row);
        }
    }

    @Override
    public void end(long revision) throws IOException {
        closeGap();
        reached = Math.max(reached, revision);
    }

    private void closeGap() {
        for (ByteString key : unconfirmed) {
            if (keys.remove(key) != null) {
                List<String> details = List.of("at some revision after " + reached);
                printer.change(new Change(key, start, Change.Type.DELETED, null, false, "", details, ByteString.EMPTY));
            }
        }
        unconfirmed.clear();
    }

    private void deleted(ByteString key, Row row) throws IOException {
        Previous previous = keys.remove(key);
        List<String> details = List.of();
        if (previous != null && previous.intactAt() > 0) {
            details = List.of("intact at revision " + previous.intactAt());
        } else if (previous != null
                && row.revision() > start
                && !KubernetesObject.headOf(spool.value(previous.version())).isTerminating()) {
            details = List.of("intact at revision " + (row.revision() - 1));
        }
        printer.change(new Change(
                key, row.revision(), Change.Type.DELETED, estimate(row), false, "", details, ByteString.EMPTY));
    }

    private void written(ByteString key, Row row) throws IOException {
        Previous previous = keys.get(key);
        boolean isUpdate = previous != null
                && previous.version().createRevision() == row.kv().getCreateRevision();
        KubernetesObject before = previous != null && isUpdate
                ? KubernetesObject.of(spool.value(previous.version()))
                : KubernetesObject.NONE;
        KubernetesObject after = KubernetesObject.of(row.kv().getValue());
        Change.Type type = row.kv().getCreateRevision() == row.revision() ? Change.Type.CREATED : Change.Type.EXISTING;
        long intactAt = 0;
        if (previous != null && isUpdate) {
            boolean begins = after.isTerminating() && !before.isTerminating();
            type = begins ? Change.Type.TERMINATING : Change.Type.UPDATED;
            intactAt = begins && row.revision() > start
                    ? row.revision() - 1
                    : after.isTerminating() ? previous.intactAt() : 0;
        }
        keys.put(key, new Previous(values.add(row), intactAt));
        spool.checkRoomFor(keys.size());
        printer.change(describe(key, row, type, before, after));
    }

    private Change describe(
            ByteString key, Row row, Change.Type type, KubernetesObject before, KubernetesObject after) {
        boolean isSecret = after.text("kind").equals("Secret")
                || selection.registry().parse(key).resource().equals("secrets");
        List<String> details;
        if (!after.isObject()) {
            details = List.of(row.unreadable().isEmpty() ? row.kv().getValue().size() + " bytes" : row.unreadable());
        } else {
            details = before.isObject() ? Differences.of(before, after, !isSecret) : List.of();
        }
        KubernetesObject manager = type == Change.Type.TERMINATING ? KubernetesObject.NONE : manager(before, after);
        Optional<Instant> own = type == Change.Type.TERMINATING
                ? after.time("metadata", "deletionTimestamp")
                        .map(end -> end.minusSeconds(after.number("metadata", "deletionGracePeriodSeconds")))
                : manager.time("time");
        Instant estimate = estimate(row);
        // Ignores the object's own time if it is too old, as after an undelete or the mere removal of a field.
        Optional<Instant> exact = own.filter(time -> estimate == null || time.isAfter(estimate.minus(CLOCK_AGE_MAX)));
        ByteString value = after.isObject() && !isSecret ? row.kv().getValue() : ByteString.EMPTY;
        return new Change(
                key,
                row.revision(),
                type,
                exact.orElse(estimate),
                exact.isPresent(),
                exact.isPresent() ? manager.text("manager") : "",
                details,
                value);
    }

    /** The newest of the {@code managedFields} entries that changed. */
    private static KubernetesObject manager(KubernetesObject before, KubernetesObject after) {
        List<KubernetesObject> old = before.objects("metadata", "managedFields");
        return after.objects("metadata", "managedFields").stream()
                .filter(entry -> !old.contains(entry))
                .max(Comparator.comparing(entry -> entry.text("time")))
                .orElse(KubernetesObject.NONE);
    }

    /** Estimates a row's write time from the last Kubernetes Lease renewal or, if that is stale, the backup time. */
    private @Nullable Instant estimate(Row row) {
        Instant saved = row.savedAt();
        if (row.revision() <= start) {
            return null;
        }
        return saved != null && (clock == null || clock.isBefore(saved.minus(CLOCK_AGE_MAX))) ? saved : clock;
    }
}
