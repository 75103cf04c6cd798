package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.garboard.client.UpstreamConfig;
import io.garboard.migration.Migration;
import io.garboard.migration.RemoteCluster;
import io.garboard.server.command.MemberConnection.Tls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
        name = "migrate",
        description = {
            "Replicate a live cluster to a new one, and cut over.",
            "Either may be etcd or Garboard. First restore the target from the snapshot that --save"
                    + " takes. Safe to interrupt and restart."
        })
final class MigrateCommand implements Callable<Integer> {

    private String lastProgressLine = "";

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Option(names = "--from", required = true, paramLabel = "URL", description = "Client URLs of the source cluster.")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private String from;

    @Option(names = "--from-cacert", paramLabel = "FILE", description = "CA bundle that verifies the source, PEM.")
    private @Nullable Path fromCacert;

    @Option(names = "--from-cert", paramLabel = "FILE", description = "Client certificate for the source, PEM.")
    private @Nullable Path fromCert;

    @Option(names = "--from-key", paramLabel = "FILE", description = "The private key of that certificate, PEM.")
    private @Nullable Path fromKey;

    @Option(
            names = "--save",
            paramLabel = "FILE",
            description = "Save a snapshot of the source, to restore the target from.")
    private @Nullable Path save;

    @Option(names = "--to", paramLabel = "URL", description = "Client URLs of the target cluster.")
    private @Nullable String to;

    @Option(
            names = "--to-cacert",
            paramLabel = "FILE",
            description = "CA bundle for the target. Default: --from-cacert.")
    private @Nullable Path toCacert;

    @Option(
            names = "--to-cert",
            paramLabel = "FILE",
            description = "Client certificate for the target. Default: --from-cert.")
    private @Nullable Path toCert;

    @Option(names = "--to-key", paramLabel = "FILE", description = "Private key for the target. Default: --from-key.")
    private @Nullable Path toKey;

    @Option(
            names = "--user",
            paramLabel = "NAME:PASSWORD",
            description = "A user with the root role in both clusters, if authentication is enabled.")
    private @Nullable String user;

    @Option(
            names = "--switch",
            description = "Cut over when the target has caught up: block writes to the source, compare both and"
                    + " exit. If they differ, the source stays in use.")
    private boolean switchOver;

    @Option(
            names = "--give-up",
            description = "Abort the migration: unblock the source after an interrupted --switch, and prevent the"
                    + " target from taking over.")
    private boolean giveUp;

    @Option(
            names = "--wait",
            description = "Wait for the new cluster to start. If it is an etcd, run this command first:"
                    + " leases expire there unless this command renews them.")
    private boolean waitForTarget;

    @Option(
            names = "--dial-timeout",
            paramLabel = "DURATION",
            description = "Timeout for connecting to one endpoint. Default: 10s.")
    private @Nullable String dialTimeout;

    @Mixin
    private final Output output = new Output();

    @Override
    public Integer call() throws IOException, InterruptedException {
        if ((save == null) == (to == null)) {
            throw new ParameterException(spec.commandLine(), "give either --save or --to");
        }
        if (switchOver && giveUp) {
            throw new ParameterException(spec.commandLine(), "give either --switch or --give-up, not both");
        }
        try (RemoteCluster old = new RemoteCluster(clientConfig(from, new Tls(fromCacert, fromCert, fromKey)))) {
            if (save != null) {
                save(old, save);
                return 0;
            }
            String url = Objects.requireNonNull(to);
            try (RemoteCluster next = connectToTarget(url)) {
                if (giveUp) {
                    Migration.giveUp(old.cluster(), next.cluster());
                    output.result(shown(from) + " takes writes", event("gave-up"));
                } else if (Migration.isDone(old.cluster(), next.cluster())) {
                    output.result(shown(url) + " has taken over already", event("already-switched"));
                } else {
                    migrate(old, next);
                }
            }
        }
        return 0;
    }

    private RemoteCluster connectToTarget(String url) throws IOException, InterruptedException {
        if (!waitForTarget) {
            return new RemoteCluster(targetConfig(url));
        }
        output.result("waiting for " + shown(url) + ": start it now", event("waiting"));
        return RemoteCluster.await(targetConfig(url));
    }

    /** Returns the target's client configuration. TLS files default to the source's, as both usually share a CA. */
    private UpstreamConfig targetConfig(String url) throws IOException {
        return clientConfig(
                url,
                new Tls(
                        toCacert == null ? fromCacert : toCacert,
                        toCert == null ? fromCert : toCert,
                        toKey == null ? fromKey : toKey));
    }

    private void save(RemoteCluster old, Path file) throws IOException {
        try (Progress progress = output.progress("to save")) {
            old.save(file, progress::left);
        }
        output.result(
                "saved at " + file + ": restore the new cluster from it, start it, and continue with --to",
                event("saved").put("file", file.toString()));
        output.line(
                "if the new cluster is an etcd, run --to with --wait before starting it, so that no lease expires there");
    }

    private void migrate(RemoteCluster old, RemoteCluster next) throws IOException, InterruptedException {
        try (Migration migration = new Migration(old.cluster(), next.cluster(), this::printProgress)) {
            if (switchOver) {
                long revision = migration.switchOver();
                output.result(
                        "from revision " + revision + " on, use " + shown(Objects.requireNonNull(to)) + "; "
                                + shown(from) + " takes no writes any more, and may be stopped",
                        event("switched").put("revision", revision));
            } else {
                migration.follow();
            }
        }
    }

    private void printProgress(String line) {
        if (!line.equals(lastProgressLine)) {
            lastProgressLine = line;
            output.result(line, event("progress").put("message", line));
        }
    }

    private UpstreamConfig clientConfig(String urls, Tls tls) throws IOException {
        Duration dial =
                new EtcdctlSettings(spec).duration("dial-timeout", dialTimeout, UpstreamConfig.DEFAULT_DIAL_TIMEOUT);
        return MemberConnection.config(urls, tls, MemberConnection.user(user), dial);
    }

    /** Returns the URLs without any user and password. */
    private static String shown(String urls) throws IOException {
        return String.join(",", MemberConnection.split(urls));
    }

    private static ObjectNode event(String name) {
        return Output.object().put("event", name);
    }
}
