package io.garboard.server.command;

import io.garboard.backup.BackupConfig;
import io.garboard.backup.BackupFile;
import io.garboard.backup.BackupHistory;
import io.garboard.backup.BackupListing;
import io.garboard.backup.BackupProviders;
import io.garboard.backup.Catalog;
import io.garboard.backup.ChainReader;
import io.garboard.backup.EncryptedStore;
import io.garboard.backup.RestorePlan;
import io.garboard.backup.RestoreTarget;
import io.garboard.backup.TimelineLink;
import io.garboard.client.MemberClient;
import io.garboard.proxy.api.BackupRequests;
import io.garboard.server.config.ConfigException;
import io.garboard.server.plugin.OtherProviders;
import io.garboard.server.wiring.BackupRestoration;
import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code garboard backup …}: what is in a store that servers keep up to date with {@code --backup-config}. */
@Command(name = "backup", description = "Look after the backups that a server makes, and make a new cluster of them.")
final class BackupCommand {

    private static final String ENCRYPTED = ": it has encrypted files, so name their keyService in the configuration";
    private static final String PLUGINS = "Where a third party's store or key service is.";

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    private final PrintWriter out;

    BackupCommand(PrintWriter out) {
        this.out = out;
    }

    /** Where the store is. */
    static final class StoreFlags {

        @Option(
                names = "--backup-config",
                paramLabel = "FILE",
                required = true,
                description = "The server's, which says where the store is.")
        @SuppressWarnings("NullAway.Init") // picocli sets it
        private Path config;

        @Option(
                names = "--cluster",
                paramLabel = "ID",
                description = "Of which cluster, if the store has several; garboard backup list tells their ids.")
        private @Nullable String cluster;

        @Option(
                names = "--timeline",
                paramLabel = "ID",
                description = "Which history, if the store has several; garboard backup list prints their timelines.")
        private @Nullable String timeline;

        List<BackupHistory> listed(Catalog all) throws IOException {
            return timeline == null
                    ? ofCluster(all).histories()
                    : List.of(ofCluster(all).find(timeline));
        }

        private Catalog ofCluster(Catalog all) throws IOException {
            try {
                return cluster == null ? all : all.of(Long.parseUnsignedLong(cluster, 16));
            } catch (NumberFormatException e) {
                throw new IOException(
                        "--cluster: '" + cluster + "' (expected: an id that garboard backup list prints)", e);
            }
        }

        /** The histories that may be meant; at least one. */
        List<BackupHistory> candidates(BackupStore store, Catalog all) throws IOException {
            Catalog catalog = ofCluster(all);
            if (catalog.files().isEmpty()) {
                throw new IOException("there is nothing in the store to restore that from"
                        + (isEncrypted(store) ? ENCRYPTED : ": see garboard backup list"));
            }
            return timeline == null ? catalog.heads() : List.of(catalog.find(timeline));
        }

        BackupStore open(@Nullable Path pluginDir) throws IOException {
            try {
                BackupProviders providers = OtherProviders.backups(pluginDir);
                return providers.open(BackupConfig.read(config, providers));
            } catch (ConfigException e) {
                throw new IOException(e.getMessage(), e);
            }
        }
    }

    @Command(description = "Say what can be restored.")
    void list(
            @Mixin StoreFlags flags,
            @Option(names = "--plugin-dir", paramLabel = "DIR", description = PLUGINS) @Nullable Path pluginDir)
            throws IOException {
        try (BackupStore store = flags.open(pluginDir)) {
            Catalog catalog = Catalog.read(store);
            BackupListing.print(store, catalog, flags.listed(catalog), out::println, this::warn);
            if (catalog.files().stream().noneMatch(BackupFile::isFull)) {
                out.println("nothing can be restored" + (isEncrypted(store) ? ENCRYPTED : ""));
            }
        }
    }

    private void warn(String text) {
        out.flush();
        spec.commandLine().getErr().println("warning: " + text);
    }

    private void report(ChainReader.Result result) {
        result.plan().warnings().forEach(this::warn);
        if (!result.neededKeys().isEmpty()) {
            out.println("encrypted values need --encryption-config with " + String.join(" and ", result.neededKeys()));
        }
    }

    @Command(
            description =
                    "Declare the history of --timeline obsolete, such as a restore drill's. Restores stop offering it, and retention deletes it in time.")
    void supersede(
            @Mixin StoreFlags flags,
            @Option(
                            names = "--by",
                            paramLabel = "ID",
                            required = true,
                            description = "The timeline of the history in use.")
                    String by,
            @Option(names = "--plugin-dir", paramLabel = "DIR", description = PLUGINS) @Nullable Path pluginDir)
            throws IOException {
        String timeline = flags.timeline;
        if (timeline == null) {
            throw new ParameterException(spec.commandLine(), "give the obsolete history with --timeline");
        }
        try (BackupStore store = flags.open(pluginDir)) {
            Catalog catalog = Catalog.read(store);
            BackupHistory old = catalog.find(timeline);
            BackupHistory current = catalog.find(by);
            if (old.equals(current) || !catalog.heads().contains(current)) {
                throw new IOException("--by must name another history that is not replaced: see garboard backup list");
            }
            TimelineLink.replacing(old, current.timeline(), Instant.now()).writeTo(store);
            out.println("superseded " + old.describe());
        }
    }

    @Command(
            description =
                    "Have the server save everything now, and wait until the store has it. Give the endpoints of all"
                            + " members: one of them saves.")
    void now(@Mixin MemberConnection member) throws IOException {
        List<String> refusals = new ArrayList<>();
        for (String endpoint : member.endpoints()) {
            try (MemberClient client = member.open(endpoint)) {
                out.println(client.text(BackupRequests.NOW));
                return;
            } catch (IOException e) {
                refusals.add(endpoint + ": " + e.getMessage());
            }
        }
        throw new IOException(String.join("; ", refusals));
    }

    @Command(description = "Read all that the newest revision takes, and check it.")
    void verify(
            @Mixin StoreFlags flags,
            @Option(names = "--plugin-dir", paramLabel = "DIR", description = PLUGINS) @Nullable Path pluginDir)
            throws IOException {
        try (BackupStore store = flags.open(pluginDir)) {
            Catalog catalog = Catalog.read(store);
            List<BackupHistory> histories = flags.candidates(store, catalog);
            if (histories.size() > 1) {
                warn("the store has " + histories.size() + " histories, so a restore needs --timeline");
            }
            for (BackupHistory history : histories) {
                RestorePlan plan = RestorePlan.of(catalog, List.of(history), new RestoreTarget.Newest());
                report(BackupRestoration.verify(store, plan));
                out.println("revision " + plan.revision() + " can be restored from "
                        + plan.chain().size() + " files"
                        + (histories.size() > 1 ? " of timeline " + history.timeline() : ""));
            }
        }
    }

    /** And this configuration has no key service. */
    private static boolean isEncrypted(BackupStore store) throws IOException {
        return store.list().stream().anyMatch(EncryptedStore::isEncrypted);
    }

    @Command(
            description =
                    "Make a member of a new cluster out of the store. Do so for each of its members, with the same"
                            + " revision, and start them.")
    void restore(
            @Mixin StoreFlags flags,
            @Option(
                            names = "--to",
                            paramLabel = "TIME",
                            description = "As it was then, as in 2026-12-17T09:30:00Z. By default the newest there is.")
                    @Nullable
                    String time,
            @Option(names = "--to-revision", paramLabel = "N", description = "As it was at this revision.")
                    long revision,
            @Mixin NewMember member)
            throws IOException {
        member.checkBump(spec.commandLine());
        if (revision < 0 || (revision > 0 && time != null)) {
            throw new ParameterException(spec.commandLine(), "give either --to or --to-revision, which is above 0");
        }
        try (BackupStore store = flags.open(member.config().pluginDir())) {
            Catalog catalog = Catalog.read(store);
            RestoreTarget target = time != null
                    ? new RestoreTarget.AtTime(instant(time))
                    : revision > 0 ? new RestoreTarget.AtRevision(revision) : new RestoreTarget.Newest();
            RestorePlan plan = RestorePlan.of(catalog, flags.candidates(store, catalog), target);
            out.println("restoring revision " + plan.revision() + " of cluster "
                    + Long.toHexString(plan.end().history().clusterId()) + " from "
                    + plan.chain().size() + " files, as of " + plan.end().time() + ", timeline "
                    + plan.history().timeline());
            out.flush();
            ChainReader.Result result;
            try (Progress progress = new Progress(spec.commandLine().getErr(), "to restore")) {
                result = BackupRestoration.run(member.config(), store, plan, member.bumpRevision, progress::left);
            }
            report(result);
            out.println("restored into " + member.dataDir + ": revision=" + (plan.revision() + member.bumpRevision));
        }
    }

    private Instant instant(String time) {
        try {
            return Instant.parse(time);
        } catch (DateTimeParseException e) {
            throw new ParameterException(
                    spec.commandLine(), "--to: '" + time + "' (expected: as in 2026-12-17T09:30:00Z)", e);
        }
    }
}
