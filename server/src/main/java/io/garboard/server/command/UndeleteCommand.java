package io.garboard.server.command;

import com.google.common.util.concurrent.Uninterruptibles;
import io.garboard.client.MemberClient;
import io.garboard.server.history.ProxyBypass;
import io.garboard.server.launch.ExitCode;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.history.PastState;
import io.garboard.undelete.history.Point;
import io.garboard.undelete.history.Search;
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
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code garboard undelete}. */
@Command(
        name = "undelete",
        description = "Bring deleted objects or keys back into the live cluster.",
        footer = ObjectFlags.KEY_HELP)
@SuppressWarnings("NullAway.Init") // picocli sets the mixins
final class UndeleteCommand implements Callable<Integer> {
    private static final Duration COLLECTOR_PAUSE = Duration.ofSeconds(2);

    @Mixin
    private ObjectFlags objects;

    @Option(
            names = "--to",
            paramLabel = "TIME",
            description =
                    "Restore the state at this time, such as 2026-12-17T09:30:00Z. Default: just before the most recent deletion began.")
    private @Nullable String time;

    @Option(names = "--to-revision", paramLabel = "N", description = "Restore the state at this revision.")
    private @Nullable Long revision;

    @Option(
            names = "--overwrite",
            description = "Also replace objects that exist. Without it, only missing ones are written.")
    private boolean overwrite;

    @Option(names = "--dry-run", description = "Show the plan, and write nothing.")
    private boolean dryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask before writing.")
    private boolean yes;

    @Option(
            names = "--apiserver-key",
            paramLabel = "PROVIDER:NAME",
            description = "Confirm that kube-apiserver still has this encryption key.")
    private Set<String> apiServerKeys = new HashSet<>();

    @Mixin
    private SourceFlags sources;

    @Mixin
    private MemberConnection member;

    @Mixin
    private Output output;

    @Override
    public Integer call() throws IOException {
        ObjectFlags.Selector selector = objects.selector(member.takeStoreKeys(), output);
        sources.check(output);
        Point point = point();
        if (output.isJson() && !yes && !dryRun) {
            throw output.misuse("-w json cannot ask: give --yes or --dry-run");
        }
        try (MemberClient client = member.open();
                SourceFlags opened = sources;
                Spool spool = opened.spool()) {
            LiveCluster cluster = new LiveCluster(client::services, member.requestSeconds());
            Selection selection = selector.select(cluster, true);
            boolean withProxyValues = ProxyBypass.ruleOut(cluster);
            PastState past;
            List<Step> plan;
            try (Progress progress = output.progress("to read")) {
                progress.stage("reading the history");
                past = Search.run(
                        opened.open(cluster, selection, withProxyValues, output, progress), selection, point, spool);
                int keys = past.keys().size();
                if (keys == 0) {
                    throw new IOException(selection.name() + " did not exist at revision " + past.revision()
                            + ": see garboard history");
                }
                plan = new Planner(cluster, selection, past, spool, new Planner.Options(overwrite, apiServerKeys))
                        .plan(done -> progress.stage(done + " of " + keys + " keys checked"));
            }
            return carryOut(
                    plan,
                    past,
                    selection,
                    new PlanWriter(
                            cluster,
                            selection.registry(),
                            spool,
                            past.revision(),
                            () -> Uninterruptibles.sleepUninterruptibly(COLLECTOR_PAUSE)));
        }
    }

    private Point point() {
        if (revision != null && (revision <= 0 || time != null)) {
            throw output.misuse("give either --to or --to-revision, which is above 0");
        }
        if (revision != null) {
            return new Point.AtRevision(revision);
        }
        return time == null ? new Point.BeforeDeletion() : new Point.AtTime(BackupCommand.instant(time, output));
    }

    private int carryOut(List<Step> plan, PastState past, Selection selection, PlanWriter writer) throws IOException {
        PlanReport report = new PlanReport(output, selection, past);
        report.plan(plan);
        if (!past.warning().isEmpty()) {
            output.warn(past.warning());
        }
        long writes = plan.stream().filter(step -> step.write() != null).count();
        List<Step> done = plan;
        if (!dryRun && writes > 0) {
            confirm(writes);
            try (Progress progress = output.progress("")) {
                done = writer.write(plan, written -> progress.stage(written + " of " + writes + " keys written"));
            }
            report.result(plan, done);
        }
        report.json(done, dryRun);
        long blocked = PlanReport.count(done, Step.Action.BLOCKED);
        if (blocked > 0 && !dryRun) {
            throw new IOException(blocked + " of " + done.size()
                    + " keys are blocked. Resolve the reasons shown, and run the command again with --to-revision "
                    + past.revision());
        }
        return ExitCode.OK;
    }

    private void confirm(long writes) throws IOException {
        if (yes) {
            return;
        }
        output.out().print("Write " + writes + (writes == 1 ? " key" : " keys") + " to the live cluster? [y/N] ");
        output.out().flush();
        String answer = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        if (answer == null) {
            output.line("");
        }
        if (answer == null || !answer.strip().matches("(?i)y|yes")) {
            throw new IOException("nothing was written: answer yes, or give --yes");
        }
    }
}
