package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.garboard.core.datadir.KeptCopy;
import io.garboard.core.datadir.Swap;
import io.garboard.core.member.bootstrap.Exclusion;
import io.garboard.core.selfmanaged.ClusterGoal;
import io.garboard.core.startup.DirState;
import io.garboard.core.startup.StartFlags;
import io.garboard.core.startup.StartPolicy;
import io.garboard.core.startup.Step;
import io.garboard.core.wal.WalIdentity;
import io.garboard.server.config.ConfigException;
import io.garboard.server.flags.ServerFlags;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.plugin.BackendCatalog;
import io.garboard.server.wiring.KeptCopiesMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code garboard inspect}: a data directory's state, and what the next start would do with it. */
@Command(
        name = "inspect",
        description =
                "Show a data directory's state, its kept copies, and what the next start would do. Changes nothing.")
final class InspectCommand implements Callable<Integer> {

    @Mixin
    private final Output output = new Output();

    @Parameters(paramLabel = "DATA-DIR", description = "The member's --data-dir. The member may be running.")
    private Path root = Path.of("");

    @Option(names = "--wal-dir", paramLabel = "DIR", description = "As the member is started with.")
    private @Nullable Path walDir;

    @Option(names = "--plugin-dir", paramLabel = "DIR", description = "As the member is started with.")
    private @Nullable Path pluginDir;

    @Option(names = "--backend", paramLabel = "NAME", description = "As the member is started with.")
    private @Nullable String backend;

    @Option(names = "--self-managed", description = "Show what a start with this flag would do.")
    private boolean selfManaged;

    @Option(names = "--force-new-cluster", description = "Show what a start with this flag would do.")
    private boolean force;

    @Option(names = "--drop-damaged-rows", description = "Show what a start with this flag would do.")
    private boolean drop;

    @Override
    public Integer call() throws IOException {
        if (!Files.isDirectory(root)) {
            throw new IOException(root + " is not a directory: give the member's --data-dir");
        }
        if (selfManaged && force) {
            throw output.misuse("--force-new-cluster cannot be used with --self-managed");
        }
        DirState state = DirState.inspect(DataDirectory.at(root, walDir));
        StartPolicy policy = new StartPolicy(state, null, flags());
        Step step = Objects.requireNonNullElseGet(policy.prepare(), () -> policy.decide(null));
        WalIdentity identity = state.identity();
        Swap.Interrupted interrupted = state.interrupted();
        Exclusion exclusion = state.exclusion();

        ObjectNode json = Output.object()
                .put("content", label(state.content()))
                .put("engine", label(state.engine()))
                .put("backend", state.engine() == DirState.Engine.ABSENT ? "" : state.backend())
                .put("wal", state.hasWal() ? "present" : "absent")
                .put("cluster", identity == null ? "" : Long.toHexString(identity.clusterId()))
                .put("member", identity == null ? "" : Long.toHexString(identity.memberId()))
                .put("otherVoters", state.replaceable())
                .put("rebuilding", state.rebuilding())
                .put("obsolete", state.obsolete())
                .put("excluded", exclusion == null ? "" : label(exclusion))
                .put("interrupted", interrupted == null ? "" : label(interrupted));
        json.properties().stream()
                .filter(field -> !field.getValue().asText().isEmpty())
                .forEach(field ->
                        output.line(field.getKey() + ": " + field.getValue().asText()));
        json.putPOJO("decisions", state.decisions());
        state.decisions().forEach(decision -> output.line("decision: " + decision));

        ArrayNode copies = json.putArray("keptCopies");
        for (KeptCopy copy : state.copies()) {
            add(copies, copy.directories(), copy.temporary(), copy.describe());
        }
        for (Path copy : state.etcdCopies()) {
            add(
                    copies,
                    List.of(copy),
                    false,
                    copy + " has etcd's files from before the import, and is kept until you delete it");
        }
        String next = describe(step, state);
        json.putObject("nextStart").put("step", step.getClass().getSimpleName()).put("description", next);
        output.result("next start: " + next, json);
        return 0;
    }

    private StartFlags flags() throws IOException {
        try {
            BackendCatalog catalog = BackendCatalog.load(pluginDir);
            return new StartFlags(
                    "THIS-MEMBER",
                    catalog.find(backend == null ? ServerFlags.get("backend").defaultText() : backend)
                            .name(),
                    backend != null,
                    catalog.names(),
                    false,
                    force,
                    drop,
                    selfManaged ? new ClusterGoal(List.of(), true, true, null, null) : null);
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private void add(ArrayNode copies, List<Path> directories, boolean temporary, String description)
            throws IOException {
        long bytes = KeptCopiesMonitor.sizeBytes(directories);
        copies.addObject()
                .putPOJO("directories", directories.stream().map(Path::toString).toList())
                .put("sizeBytes", bytes)
                .put("temporary", temporary)
                .put("description", description);
        output.line("kept copy (" + (bytes >> 20) + " MiB): " + description);
    }

    private static String describe(Step step, DirState state) {
        if (step instanceof Step.Start start) {
            if (!state.hasWal()) {
                return state.engine() == DirState.Engine.ABSENT
                        ? "founds or joins a cluster, as --initial-cluster-state says"
                        : "fails unless the engine is empty, because there is no WAL in "
                                + state.dir().wal() + ": check --wal-dir";
            }
            return "checks the engine and the WAL, and starts"
                    + (start.forceNewCluster() ? " as the only member of its cluster" : "");
        } else if (step instanceof Step.Finish finish) {
            return "completes or undoes the interrupted operation (" + label(finish.operation())
                    + "), and decides again";
        } else if (step instanceof Step.Import) {
            return "imports etcd's data, and keeps etcd's files";
        } else if (step instanceof Step.Convert convert) {
            return "converts the backend from " + convert.from() + " to " + convert.to();
        } else if (step instanceof Step.Quarantine) {
            return "sets the corrupt engine aside, and rebuilds it from the WAL and the other members";
        } else if (step instanceof Step.Salvage salvage) {
            return salvage.drop() ? "drops the corrupt rows, and starts" : "names the corrupt rows, and does not start";
        } else if (step instanceof Step.Wait wait) {
            return "waits: " + wait.waiting().text();
        } else if (step instanceof Step.Refuse refuse) {
            return "fails: " + refuse.reason();
        }
        return "asks the other members and the backup store, because there is no usable data; then founds, joins, restores or waits";
    }

    private static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
