package io.garboard.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state to restore from backups: the newest one, or the one at a revision or a time. */
public sealed interface RestoreTarget {
    /** Whether the target is within the lineage's range, even if files that it needs are missing. */
    boolean isIn(BackupHistory history);

    /** Selects the files that restore this target. If some are missing, the IOException describes the gap. */
    RestorePlan plan(BackupHistory history) throws IOException;

    /** The newest state that any backup file or self-test proof in the store refers to. */
    record Newest() implements RestoreTarget {
        @Override
        public boolean isIn(BackupHistory history) {
            return true;
        }

        @Override
        public RestorePlan plan(BackupHistory history) throws IOException {
            RestorePlan plan = upTo(this, history, history.last());
            for (Proof proof : history.proofs()) {
                if (proof.index() > history.last().index()) {
                    throw gap(history, plan.chain(), "the files that " + proof.name() + " refers to are missing");
                }
            }
            return plan;
        }
    }

    /** The last backed-up state at this revision. Leases and users can change without a new revision. */
    record AtRevision(long revision) implements RestoreTarget {
        @Override
        public boolean isIn(BackupHistory history) {
            BackupFile first = history.files().get(0);
            return revision >= (first.isFull() ? first.revision() : first.after())
                    && revision <= history.last().revision();
        }

        @Override
        public RestorePlan plan(BackupHistory history) throws IOException {
            List<BackupFile> chain = history.chainTo(revision);
            if (chain.isEmpty()) {
                throw gap(
                        history,
                        history.only(file -> file.revision() <= revision).newestChain());
            }
            return new RestorePlan(this, history, chain, revision, List.of(), List.of());
        }
    }

    /** The last state that was saved by this time. */
    record AtTime(Instant time) implements RestoreTarget {
        @Override
        public boolean isIn(BackupHistory history) {
            return history.files().stream()
                    .anyMatch(file -> !file.time().isAfter(time)
                            || !file.history().begin().isAfter(time));
        }

        @Override
        public RestorePlan plan(BackupHistory history) throws IOException {
            BackupFile end = ClockOrder.lastBy(history, time).orElseThrow(() -> gap(history, List.of()));
            List<BackupFile> later =
                    history.only(file -> file.index() > end.index()).files();
            if (later.isEmpty()) {
                return new Newest().plan(history.only(file -> file.compareTo(end) <= 0));
            }
            RestorePlan plan;
            try {
                plan = upTo(this, history, end);
            } catch (IOException gap) {
                List<BackupFile> intact =
                        history.only(file -> file.compareTo(end) <= 0).newestChain();
                throw intact.isEmpty()
                        ? gap
                        : new IOException(gap.getMessage() + ". " + nearest(history, BackupHistory.end(intact)), gap);
            }
            if (ClockOrder.jumpsAheadAfter(history, end)) {
                plan = plan.warning("a clock jumped after revision " + end.revision()
                        + ", so later revisions may also be from before " + time + "; --to-revision restores those");
            }
            BackupFile next = afterGap(history, end);
            if (next == null) {
                return plan;
            }
            if (!next.isFull()) {
                throw new IOException(gap(history, plan.chain()).getMessage() + ". " + nearest(history, end));
            }
            if (!end.isFull()) {
                requireCovered(plan);
            }
            // Only a warning: beyond the retention window, full backups are kept without their change files.
            return plan.warning("the store has no change files between " + end.time() + " (revision " + end.revision()
                    + ") and " + next.time() + " (revision " + next.revision() + "); restoring the earlier state");
        }

        /** Throws if writes from before the target time may be in a gap that follows the plan's last file. */
        public void requireCovered(RestorePlan plan) throws IOException {
            BackupFile next = afterGap(plan.history(), plan.end());
            if (next != null && next.revision() > plan.revision()) {
                throw new IOException("the backups have a gap: " + time + " is between "
                        + plan.end().name() + " and " + next.name() + ". " + nearest(plan.history(), plan.end()));
            }
        }

        /** Returns the file after {@code end} if the target time falls into a gap between them; otherwise null. */
        private @Nullable BackupFile afterGap(BackupHistory history, BackupFile end) {
            List<BackupFile> later =
                    history.only(file -> file.index() > end.index()).files();
            boolean isCovered = end.time().equals(time)
                    || later.stream().anyMatch(file -> !file.isFull() && file.afterIndex() <= end.index());
            return isCovered || later.isEmpty() ? null : later.get(0);
        }

        private static String nearest(BackupHistory history, BackupFile end) {
            return history.files().stream()
                    .filter(file -> file.isFull() && file.index() > end.index())
                    .findFirst()
                    .map(full -> "The nearest times that work are " + end.time() + " and " + full.time())
                    .orElse("The nearest time that works is " + end.time());
        }
    }

    private static RestorePlan upTo(RestoreTarget target, BackupHistory history, BackupFile end) throws IOException {
        List<BackupFile> chain = history.only(file -> file.compareTo(end) <= 0).newestChain();
        if (chain.isEmpty() || BackupHistory.end(chain).index() < end.index()) {
            throw gap(history, chain);
        }
        return new RestorePlan(target, history, chain, end.revision(), List.of(), List.of());
    }

    private static IOException gap(BackupHistory history, List<BackupFile> intact) {
        long reached = intact.isEmpty() ? -1 : BackupHistory.end(intact).index();
        BackupFile next = history.files().stream()
                .filter(file -> file.index() > reached)
                .findFirst()
                .orElse(null);
        if (next == null) {
            return gap(history, intact, "the newest files are missing");
        }
        if (next.isFull()) {
            return gap(history, intact, "the files before " + next.name() + " have expired or are missing");
        }
        if (intact.isEmpty()) {
            return gap(
                    history,
                    intact,
                    "the full backup before " + next.name() + " is missing, or the link from timeline "
                            + next.timeline() + " to its parent");
        }
        if (next.afterIndex() <= reached) {
            return gap(history, intact, next.name() + " has a new keyring, and its full backup is missing");
        }
        return gap(
                history,
                intact,
                "files are missing between " + BackupHistory.end(intact).name() + " and " + next.name());
    }

    private static IOException gap(BackupHistory history, List<BackupFile> intact, String cause) {
        return new IOException("the backups have a gap: " + cause + ". " + RestorePlan.alternative(history, intact));
    }
}
