package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.garboard.client.MemberClient;
import io.garboard.kubernetes.ObjectText;
import io.garboard.server.launch.ExitCode;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.history.Change;
import io.garboard.undelete.history.ChangeLog;
import io.garboard.undelete.history.Spool;
import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "history",
        description = "List the versions of objects or keys, oldest first.",
        footer = ObjectFlags.KEY_HELP)
@SuppressWarnings("NullAway.Init") // picocli sets the mixins
final class HistoryCommand implements Callable<Integer> {
    @Mixin
    private ObjectFlags objects;

    @Option(names = "--deleted", description = "List only deletions.")
    private boolean deleted;

    @Option(names = "--yaml", description = "Print each version as YAML, except those of Secrets.")
    private boolean yaml;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Read backups from the last full one before this time, or this long ago. Default: 24h.")
    private String since = "24h";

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
        Instant from = BackupCommand.instant("--since", since, output);
        try (MemberClient client = member.open();
                SourceFlags opened = sources;
                Spool spool = opened.spool();
                Progress progress = output.progress("to read")) {
            LiveCluster cluster = new LiveCluster(client::services, member.requestSeconds());
            Selection selection = selector.select(cluster, false);
            Lines lines = new Lines(selection, progress);
            ChangeLog.list(opened.open(cluster, selection, true, output, progress), selection, from, spool, lines);
            progress.printAbove(lines::finish);
        }
        return ExitCode.OK;
    }

    /** Prints each change as it is read, so that memory use does not grow with the length of the history. */
    private final class Lines implements ChangeLog.Printer {
        private static final String FORMAT = "%-21s  %8s  %-11s  %-40s  %-25s  %s";

        private final Selection selection;
        private final Progress progress;
        private long first;
        private long count;

        Lines(Selection selection, Progress progress) {
            this.selection = selection;
            this.progress = progress;
        }

        @Override
        public void gap(long after, long next) {
            if (after == 0) {
                first = next;
            } else {
                progress.printAbove(
                        () -> output.warn("no source has the changes between revisions " + after + " and " + next));
            }
        }

        @Override
        public void change(Change change) {
            boolean isNamed = change.key().equals(selection.anchor());
            boolean isDeletion =
                    change.type() == Change.Type.DELETED || (change.type() == Change.Type.TERMINATING && isNamed);
            boolean isNoise = selection.withContents()
                    && selection.registry().parse(change.key()).resource().equals("events");
            if (!isNoise && (isDeletion || !deleted)) {
                progress.printAbove(() -> print(change));
            }
        }

        private void print(Change change) {
            if (count++ == 0) {
                output.line(String.format(
                        Locale.ROOT, FORMAT, "TIME", "REVISION", "CHANGE", "OBJECT", "MANAGER", "DETAILS"));
            }
            String name = selection.registry().name(change.key());
            String type = change.type().name().toLowerCase(Locale.ROOT);
            String time = change.time() == null
                    ? null
                    : change.time().truncatedTo(ChronoUnit.SECONDS).toString();
            String text = yaml && !change.value().isEmpty() ? ObjectText.yaml(change.value()) : "";
            output.line(String.format(
                            Locale.ROOT,
                            FORMAT,
                            time == null ? "-" : (change.exact() ? "" : "~") + time,
                            change.revision(),
                            type,
                            name,
                            change.manager().isEmpty() ? "-" : change.manager(),
                            String.join(", ", change.details()))
                    .stripTrailing());
            text.lines().forEach(line -> output.line("    " + line));
            ObjectNode json = Output.object()
                    .put("name", name)
                    .put("key", change.key().toByteArray())
                    .put("revision", change.revision())
                    .put("change", type)
                    .put("time", time)
                    .put("exactTime", change.exact())
                    .put("manager", change.manager());
            change.details().forEach(json.putArray("details")::add);
            output.json(text.isEmpty() ? json : json.put("yaml", text));
        }

        void finish() {
            String none = count > 0
                    ? ""
                    : "no " + (deleted ? "deletion" : "version") + " of " + selection.name()
                            + (selection.withContents() ? " or its objects" : "") + " is known; ";
            output.line(none + "this history starts at revision " + first
                    + (first > 1
                            ? ". --backup-config and --since reach further back, and --timeline to before a restore"
                            : ""));
        }
    }
}
