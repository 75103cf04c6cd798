package io.garboard.backup;

import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The output of {@code garboard backup list}: a line for each range of revisions that can be restored. */
public final class BackupListing {
    private BackupListing() {}

    /** A restorable range of revisions. {@code tested} is its newest self-test; {@code keys} encrypt its files. */
    public record Range(
            BackupFile first,
            BackupFile last,
            @Nullable Proof tested,
            List<String> keys,
            String timeline,
            boolean replaced) {
        public String describe() {
            return "revisions " + first.revision() + " to " + last.revision() + " of cluster "
                    + Long.toHexString(first.history().clusterId()) + ", from " + first.time() + " to " + last.time()
                    + (tested == null
                            ? ", never tested"
                            : ", tested up to " + tested.revision() + " on " + tested.time())
                    + (keys.isEmpty() ? "" : ", with " + String.join(" and ", keys))
                    + ", timeline " + timeline + (replaced ? " (replaced)" : "");
        }
    }

    /** Reports the restorable ranges, oldest lineage first. Warns if a gap prevents restoring the newest state. */
    public static void list(
            BackupStore store,
            Catalog catalog,
            List<BackupHistory> wanted,
            Consumer<Range> found,
            Consumer<String> warnings) {
        List<BackupHistory> histories = new ArrayList<>(wanted);
        Collections.reverse(histories);
        Set<String> heads =
                catalog.heads().stream().map(BackupHistory::timeline).collect(Collectors.toSet());
        for (BackupHistory history : histories) {
            boolean isHead = heads.contains(history.timeline());
            for (BackupHistory range : ranges(history)) {
                found.accept(new Range(
                        range.files().get(0),
                        range.last(),
                        range.newestProof().orElse(null),
                        keys(store, range, warnings),
                        history.timeline(),
                        !isHead));
            }
            try {
                var unused = new RestoreTarget.Newest().plan(history);
            } catch (IOException gap) {
                if (isHead) {
                    warnings.accept(String.valueOf(gap.getMessage()));
                }
            }
        }
    }

    /** Splits a lineage into restorable ranges, merging backup chains that have no revision missing in between. */
    private static List<BackupHistory> ranges(BackupHistory history) {
        List<BackupHistory> ranges = new ArrayList<>();
        for (List<BackupFile> chain : history.chains()) {
            boolean joins = !ranges.isEmpty()
                    && ranges.get(ranges.size() - 1).last().revision()
                            >= chain.get(0).revision();
            BackupFile first = (joins ? ranges.remove(ranges.size() - 1).files() : chain).get(0);
            ranges.add(history.only(file -> file.compareTo(first) >= 0
                    && file.index() <= BackupHistory.end(chain).index()));
        }
        return ranges;
    }

    private static List<String> keys(BackupStore store, BackupHistory range, Consumer<String> warnings) {
        Set<String> keys = new LinkedHashSet<>();
        if (store instanceof EncryptedStore encrypted) {
            for (BackupFile file : KeySamples.of(range.files())) {
                try {
                    keys.add(encrypted.keyOf(file.name()));
                } catch (IOException e) {
                    warnings.accept(String.valueOf(new UnreadableBackupException(file, e).getMessage()));
                }
            }
        }
        return List.copyOf(keys);
    }
}
