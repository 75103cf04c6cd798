package io.garboard.server.command;

import com.google.common.util.concurrent.Uninterruptibles;
import io.garboard.client.MemberClient;
import io.garboard.server.history.TargetEncryption;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.history.PastState;
import io.garboard.undelete.history.Spool;
import io.garboard.undelete.names.Selection;
import io.garboard.undelete.plan.PlanWriter;
import io.garboard.undelete.plan.Planner;
import io.garboard.undelete.plan.Step;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/** Plans, confirms and writes an undelete. It holds the past state, so it can retry even after a compaction. */
final class UndeleteRun {

    private static final Duration COLLECTOR_PAUSE = Duration.ofSeconds(2);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(3);

    record Options(Planner.Options planner, boolean dryRun, boolean yes, boolean waits, boolean hasBackups) {}

    private final BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    private final MemberClient client;
    private final LiveCluster cluster;
    private final Spool spool;
    private final PlanReport report;
    private final Options options;
    private final Output output;
    private final Selection selection;
    private final PastState past;

    UndeleteRun(MemberClient client, LiveCluster cluster, Spool spool, PlanReport report, Options options) {
        this.client = client;
        this.cluster = cluster;
        this.spool = spool;
        this.report = report;
        this.options = options;
        this.output = report.output();
        this.selection = report.selection();
        this.past = report.past();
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
        List<Step> done = carryOut(plan);
        while (!options.dryRun() && blocked(done) > 0 && awaitRetry()) {
            List<Step> again = onlyBlocked(done, plan());
            if (!options.waits() || blocked(again) < again.size()) {
                Iterator<Step> results = carryOut(again).iterator();
                done = done.stream()
                        .map(step -> step.action() == Step.Action.BLOCKED ? results.next() : step)
                        .toList();
            }
        }
        report.json(done, options.dryRun());
        if (!options.dryRun() && blocked(done) > 0) {
            throw new IOException(blocked(done) + " of " + done.size() + " keys are blocked. "
                    + (isOnlyCopy()
                            ? "Save a snapshot NOW, or run this again at once with --wait. Otherwise a compaction may remove them. "
                            : "")
                    + "Resolve the reasons shown, and run the command again with --to-revision " + past.revision());
        }
    }

    /**
     * Returns the new steps of the keys that were blocked. Restored keys are not retried, since clients may have
     * changed or deleted them. Both plans must have the same keys.
     */
    private static List<Step> onlyBlocked(List<Step> earlier, List<Step> plan) {
        return IntStream.range(0, plan.size())
                .filter(i -> earlier.get(i).action() == Step.Action.BLOCKED)
                .mapToObj(plan::get)
                .toList();
    }

    private boolean isOnlyCopy() {
        return past.isFromLiveCluster() && !options.hasBackups();
    }

    private List<Step> plan() throws IOException {
        try (Progress progress = output.progress("")) {
            return new Planner(cluster, selection, past, spool, options.planner())
                    .plan(done -> progress.stage(done + " of " + past.keys().size() + " keys checked"));
        }
    }

    private List<Step> carryOut(List<Step> plan) throws IOException {
        report.plan(plan);
        report.choices(plan);
        TargetEncryption.warning(client, selection.registry(), plan).ifPresent(output::warn);
        long writes = writes(plan);
        if (writes > 0 && blocked(plan) > 0 && report.alternatives().byName()) {
            output.warn(
                    "the other keys are written without the blocked ones. A restored object's controller may then"
                            + " create those anew, such as a Secret with a new password. If you can, resolve the reasons first");
        }
        List<Step> done = plan;
        if (!options.dryRun() && writes > 0) {
            if (!options.yes()
                    && !ask(
                            "Write " + writes + (writes == 1 ? " key" : " keys") + " to the live cluster? [y/N] ",
                            "(?i)y|yes")) {
                throw new IOException("nothing was written: answer yes, or give --yes");
            }
            PlanWriter writer = new PlanWriter(
                    cluster,
                    selection.registry(),
                    spool,
                    past.revision(),
                    () -> Uninterruptibles.sleepUninterruptibly(COLLECTOR_PAUSE));
            try (Progress progress = output.progress("")) {
                done = writer.write(plan, written -> progress.stage(written + " of " + writes + " keys written"));
            }
            report.result(plan, done);
        }
        if (options.waits() && !options.dryRun() && blocked(done) > 0) {
            output.warn("waiting for the blocked keys. This command holds their old versions: leave it running");
        }
        return done;
    }

    private boolean awaitRetry() throws IOException {
        if (options.waits()) {
            Uninterruptibles.sleepUninterruptibly(RETRY_PAUSE);
            return true;
        }
        return !options.yes()
                && ask(
                        "This command holds the old versions of the blocked keys. Resolve the reasons and press Enter, or type q to quit: ",
                        "");
    }

    private boolean ask(String question, String consent) throws IOException {
        output.out().print(question);
        output.out().flush();
        String answer = input.readLine();
        if (answer == null) {
            output.line("");
        }
        return answer != null && answer.strip().matches(consent);
    }

    private static long writes(List<Step> plan) {
        return plan.stream().filter(step -> step.write() != null).count();
    }

    private static long blocked(List<Step> steps) {
        return PlanReport.count(steps, Step.Action.BLOCKED);
    }
}
