package io.garboard.server.command;

import io.garboard.client.UpstreamConfig;
import io.garboard.migration.Migration;
import io.garboard.migration.RemoteCluster;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code garboard migrate}: from an etcd to Garboard and back, while it is in use. */
@Command(
        name = "migrate",
        description = {
            "Keep a cluster equal to another one that is in use, and have it take its place.",
            "Either may be an etcd or Garboard. The new one has to be restored from a snapshot of the old one first. May be"
                    + " ended and begun again at any moment."
        })
final class MigrateCommand implements Callable<Integer> {

    private final PrintWriter out;
    /** The last line, which is not repeated. */
    private String told = "";

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Option(names = "--from", required = true, paramLabel = "URL", description = "Client URLs of the cluster in use.")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private String from;

    @Option(names = "--from-cacert", paramLabel = "FILE", description = "CA certificates to verify it by, PEM.")
    private @Nullable Path fromCacert;

    @Option(names = "--from-cert", paramLabel = "FILE", description = "Certificate to show to it, PEM.")
    private @Nullable Path fromCert;

    @Option(names = "--from-key", paramLabel = "FILE", description = "The private key of that certificate, PEM.")
    private @Nullable Path fromKey;

    @Option(
            names = "--save",
            paramLabel = "FILE",
            description = "Save the state of the cluster in use into a file, for the new one to be restored from.")
    private @Nullable Path save;

    @Option(names = "--to", paramLabel = "URL", description = "Client URLs of the new cluster.")
    private @Nullable String to;

    @Option(names = "--to-cacert", paramLabel = "FILE", description = "The same for the new one, if it needs another.")
    private @Nullable Path toCacert;

    @Option(names = "--to-cert", paramLabel = "FILE", description = "The same for the new one, if it needs another.")
    private @Nullable Path toCert;

    @Option(names = "--to-key", paramLabel = "FILE", description = "The same for the new one, if it needs another.")
    private @Nullable Path toKey;

    @Option(
            names = "--user",
            paramLabel = "NAME:PASSWORD",
            description = "As which user at both, if authentication is on; one with the role root.")
    private @Nullable String user;

    @Option(
            names = "--switch",
            description =
                    "Once the new cluster has nearly all: have the old one take no more writes, compare both, and end."
                            + " If anything differs, the old one goes on.")
    private boolean switchOver;

    @Option(
            names = "--give-up",
            description =
                    "Have the old cluster take writes again if it does not after --switch was ended, and the new one never take over.")
    private boolean giveUp;

    @Option(
            names = "--wait",
            description = "Wait for the new cluster to start. If it is an etcd, run this command first:"
                    + " leases expire there unless this command renews them.")
    private boolean waitForTarget;

    MigrateCommand(PrintWriter out) {
        this.out = out;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if ((save == null) == (to == null)) {
            throw new ParameterException(spec.commandLine(), "either --save or --to has to be given");
        }
        if (switchOver && giveUp) {
            throw new ParameterException(spec.commandLine(), "--switch and --give-up exclude each other");
        }
        try (RemoteCluster old =
                new RemoteCluster(MemberConnection.config(from, fromCacert, fromCert, fromKey, user))) {
            if (save != null) {
                save(old, save);
                return 0;
            }
            String url = Objects.requireNonNull(to);
            try (RemoteCluster next = connectToNew(url)) {
                if (giveUp) {
                    Migration.giveUp(old.cluster(), next.cluster());
                    out.println(from + " takes writes");
                } else if (Migration.isDone(old.cluster(), next.cluster())) {
                    out.println(url + " has taken over already");
                } else {
                    migrate(old, next);
                }
            }
        }
        return 0;
    }

    private RemoteCluster connectToNew(String url) throws IOException, InterruptedException {
        if (!waitForTarget) {
            return new RemoteCluster(accessToNew(url));
        }
        out.println("waiting for " + url + ": start it now");
        return RemoteCluster.await(accessToNew(url));
    }

    /** Members of both are in the same place as a rule, with certificates of one authority. */
    private UpstreamConfig accessToNew(String url) throws IOException {
        return MemberConnection.config(
                url,
                toCacert == null ? fromCacert : toCacert,
                toCert == null ? fromCert : toCert,
                toKey == null ? fromKey : toKey,
                user);
    }

    private void save(RemoteCluster old, Path file) throws IOException {
        try (Progress progress = new Progress(spec.commandLine().getErr(), "to save")) {
            old.save(file, progress::left);
        }
        out.println("saved at " + file + ": restore the new cluster from it, start it, and go on with --to");
        out.println(
                "if the new cluster is an etcd, run --to with --wait before starting it, so that no lease expires there");
    }

    private void migrate(RemoteCluster old, RemoteCluster next) throws IOException, InterruptedException {
        try (Migration migration = new Migration(old.cluster(), next.cluster(), this::tell)) {
            if (switchOver) {
                long revision = migration.switchOver();
                out.println("from revision " + revision + " on, use " + to + "; " + from
                        + " takes no writes any more, and may be stopped");
            } else {
                migration.follow();
            }
        }
    }

    private void tell(String line) {
        if (!line.equals(told)) {
            told = line;
            out.println(line);
        }
    }
}
