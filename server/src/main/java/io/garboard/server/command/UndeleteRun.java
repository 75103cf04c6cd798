package io.garboard.server.command;

import com.google.common.util.concurrent.Uninterruptibles;
import io.garboard.client.MemberClient;
import io.garboard.server.history.TargetEncryption;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.history.LateDeletions;
import io.garboard.undelete.history.PastState;
import io.garboard.undelete.history.Spool;
import io.garboard.undelete.names.Selection;
import io.garboard.undelete.plan.Alternatives;
import io.garboard.undelete.plan.Outcomes;
import io.garboard.undelete.plan.PlanWriter;
import io.garboard.undelete.plan.Planner;
import io.garboard.undelete.plan.Step;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Plans, confirms and writes an undelete. It holds the past state, so it can retry even after a compaction. */
final class UndeleteRun {

    private static final Duration RETRY_PAUSE = Duration.ofSeconds(3);

    /**
     * With {@code --wait}, how many retries pass before a key that a controller keeps deleting is written again. That is
     * about five minutes, so that the command and the controller do not flood the cluster.
     */
    private static final int RETRIES_PER_REWRITE = 100;

    record Options(
            Planner.Options planner,
            boolean dryRun,
            boolean yes,
            boolean waits,
            boolean hasBackups,
            boolean isOwnPast) {}

    private final BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    private final MemberClient client;
    private final LiveCluster cluster;
    private final Spool spool;
    private final PlanReport report;
    private final Options options;
    private final Output output;
    private final Selection selection;
    private final PastState past;
    private final LateDeletions late;
    private final Outcomes done;

    UndeleteRun(
            MemberClient client,
            LiveCluster cluster,
            Spool spool,
            PlanReport report,
            LateDeletions late,
            Options options) {
        this.client = client;
        this.cluster = cluster;
        this.spool = spool;
        this.report = report;
        this.options = options;
        this.output = report.output();
        this.selection = report.selection();
        this.past = report.past();
        this.late = late;
        this.done = new Outcomes(selection.registry());
    }

    void run() throws IOException {
        List<Step> plan = plan();
        boolean mayRunAgain = options.dryRun()
                || blocked(plan) > 0
                || !report.alternatives().of(plan).isEmpty();
        if (mayRunAgain && isOnlyCopy()) {
            // The name includes the revision, so that saving cannot overwrite the snapshot of an earlier accident.
            String file = "undelete-" + past.revision() + ".db";
            output.warn(
                    "kube-apiserver compacts the history every five minutes, and without backups that removes the only copy. Before you"
                            + " wait for anything, run garboard snapshot save " + file
                            + ", and give later runs --snapshot " + file
                            + ", with the members' --encryption-config if they have one");
        }
        if (!past.warning().isEmpty()) {
            output.warn(past.warning());
        }
        if (!past.encrypted().isEmpty()) {
            output.warn(
                    "kube-apiserver encrypts "
                            + (past.encrypted().size() > 3
                                    ? past.encrypted().size() + " resources"
                                    : String.join(", ", past.encrypted()))
                            + ", or stores them in an unknown format, so their owners are unknown."
                            + " Dependents of those resources are NOT restored with their owners, only listed if they are gone by the end of this run");
        }
        report.plan(plan);
        report.choices(plan);
        carryOut(plan);
        if (!options.dryRun()) {
            settle();
            retryBlocked();
        }
        finish(plan);
    }

    /** Plans again until nothing changes, since controllers may still be deleting, even what was just restored. */
    private void settle() throws IOException {
        while (done.hasObjects()) {
            try (Progress progress = output.progress("")) {
                progress.stage("checking that the objects stay");
                sleep(PlanWriter.COLLECTOR_PAUSE);
            }
            List<Step> changes = planChanges();
            if (changes.isEmpty()) {
                break;
            }
            report.plan(changes);
            carryOut(changes);
        }
        done.settle();
    }

    private void retryBlocked() throws IOException {
        if (options.waits() && blocked(done.steps()) > 0) {
            output.warn("waiting for the blocked keys. This command holds their old versions: leave it running");
        }
        for (int retries = 1; blocked(done.steps()) > 0 && awaitRetry(); retries++) {
            done.retryBlocked(!options.waits() || retries % RETRIES_PER_REWRITE == 0);
            List<Step> changes = planChanges();
            if (!changes.isEmpty()) {
                report.plan(changes);
                carryOut(changes);
                settle();
            } else if (!options.waits()) {
                output.line("Nothing has changed.");
            }
        }
    }

    private List<Step> planChanges() throws IOException {
        List<Step> changes = done.changes(retrying("cannot check the keys: ", this::plan));
        try {
            late.poll();
        } catch (IOException e) {
            output.warn("the list of other deletions is incomplete; see garboard history --deleted: " + e.getMessage());
        }
        return changes;
    }

    /**
     * Whether to retry after an error instead of exiting. A run that waits for blocked keys must not exit, since the cluster
     * may have compacted the old versions that it holds in memory.
     */
    private boolean mayRetry() {
        return !done.steps().isEmpty()
                && (options.waits() || (!options.yes() && blocked(done.steps()) > 0))
                && !Thread.currentThread().isInterrupted();
    }

    private <T> T retrying(String failure, Output.Step<T> step) throws IOException {
        String reported = "";
        while (true) {
            try {
                return step.run();
            } catch (IOException e) {
                if (!mayRetry()) {
                    throw e;
                }
                String warning = failure + e.getMessage();
                if (!options.waits()) {
                    output.warn(warning);
                } else if (!warning.equals(reported)) {
                    output.warn(warning + ". This command keeps trying");
                }
                reported = warning;
                if (!awaitRetry()) {
                    throw e;
                }
            }
        }
    }

    private void finish(List<Step> firstPlan) throws IOException {
        List<Step> steps = done.steps();
        PastState now = late.addedToPast();
        Alternatives first = report.alternatives();
        PlanReport last = new PlanReport(
                output, selection, now, new Alternatives(selection, now, first.byName(), first.existing()));
        last.furtherChoices(steps, first.of(firstPlan));
        String error = options.dryRun() || blocked(steps) == 0
                ? null
                : blocked(steps) + " of " + steps.size() + " keys are blocked. "
                        + (isOnlyCopy()
                                ? "Save a snapshot NOW, or run this again at once with --wait. Otherwise a compaction may remove them. "
                                : "")
                        + "Resolve the reasons shown, and run the command again with --to-revision " + past.revision();
        last.json(steps, options.dryRun(), error);
        if (error != null) {
            throw new JsonFailure.Printed(error);
        }
    }

    private static void sleep(Duration time) {
        Uninterruptibles.sleepUninterruptibly(time);
    }

    private boolean isOnlyCopy() {
        return past.isFromLiveCluster() && !options.hasBackups();
    }

    private List<Step> plan() throws IOException {
        try (Progress progress = output.progress("")) {
            return new Planner(
                            cluster,
                            selection,
                            past,
                            spool,
                            options.planner(),
                            done,
                            new TargetEncryption(client, options.isOwnPast()))
                    .plan(done -> progress.stage(done + " of " + past.keys().size() + " keys checked"));
        }
    }

    private void carryOut(List<Step> plan) throws IOException {
        long writes = writes(plan);
        if (writes > 0 && blocked(plan) > 0 && report.alternatives().byName()) {
            output.warn(
                    "the other keys are written without the blocked ones. A restored object's controller may then"
                            + " create those anew, such as a Secret with a new password. If you can, resolve the reasons first");
        }
        List<Step> results = plan;
        if (!options.dryRun() && writes > 0) {
            if (!options.yes() && !confirm(writes)) {
                throw new IOException((writes(done.steps()) == 0 ? "nothing" : "nothing more")
                        + " was written: answer yes, or give --yes. This plan is for --to-revision "
                        + past.revision());
            }
            results = write(plan);
            report.result(plan, results);
        }
        done.record(results);
    }

    /** After a failure, the remaining keys count as blocked, so that they are planned anew. */
    private List<Step> write(List<Step> plan) throws IOException {
        long writes = writes(plan);
        PlanWriter writer = new PlanWriter(cluster, selection.registry(), spool, past.revision(), UndeleteRun::sleep);
        try (Progress progress = output.progress("")) {
            return writer.write(plan, written -> progress.stage(written + " of " + writes + " keys written"));
        } catch (IOException e) {
            if (!mayRetry()) {
                throw new IOException(
                        e.getMessage() + "; to write the rest, run the command again with --to-revision "
                                + past.revision(),
                        e);
            }
            output.warn(String.valueOf(e.getMessage()));
            return writer.withRestBlocked(plan);
        }
    }

    private boolean confirm(long writes) throws IOException {
        String answer = ask("Write " + writes + (writes == 1 ? " key" : " keys") + " to the live cluster? [y/N] ");
        // A compaction may have removed every other copy. After a wait, an empty answer may be a second Enter.
        if (answer != null && !answer.matches("(?i)y|yes|n|no") && (mayRetry() || !answer.isEmpty())) {
            answer = ask("Type y to write. Any other answer quits, and discards the old versions: ");
        }
        return answer != null && answer.matches("(?i)y|yes");
    }

    private boolean awaitRetry() throws IOException {
        if (options.waits()) {
            sleep(RETRY_PAUSE);
            return true;
        }
        if (options.yes()) {
            return false;
        }
        String answer = ask(
                "This command holds the old versions of the blocked keys. Resolve the reasons and press Enter, or type q to quit: ");
        // Quitting may discard the last copy, so an unclear answer is asked for again. Only once, or yes(1) would loop.
        if (answer != null && !answer.matches("(?i)|q|quit")) {
            answer = ask("Press Enter alone to try again. Any other answer quits: ");
        }
        return "".equals(answer);
    }

    /** Returns null at the end of the input. */
    private @Nullable String ask(String question) throws IOException {
        output.out().print(question);
        output.out().flush();
        String answer = input.readLine();
        if (answer == null) {
            output.line("");
            return null;
        }
        return answer.strip();
    }

    private static long writes(List<Step> plan) {
        return plan.stream().filter(step -> step.write() != null).count();
    }

    private static long blocked(List<Step> steps) {
        return PlanReport.count(steps, Step.Action.BLOCKED);
    }
}
