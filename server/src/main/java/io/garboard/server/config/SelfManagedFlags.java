package io.garboard.server.config;

import io.garboard.config.Times;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import io.garboard.proxy.tls.PeerTlsConfig;
import io.garboard.server.flags.Flag;
import io.garboard.server.flags.FlagValues;
import io.garboard.server.flags.ServerFlags;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code --self-managed} and its settings, which come from the flags or from {@code --cluster-file}. */
public final class SelfManagedFlags {

    private static final Logger LOG = LoggerFactory.getLogger(SelfManagedFlags.class);

    private static final List<String> RESTORE_OPTIONS =
            List.of("restore-to", "restore-to-revision", "restore-timeline");
    private static final List<String> SETTINGS = List.of(
            "restore-id",
            "restore-to",
            "restore-to-revision",
            "restore-timeline",
            "continue-from-id",
            "continue-from-member");

    private static final String EXTERNAL = "external-membership";

    private final FlagValues flags;
    private final InitialCluster initialCluster;
    private final boolean trustsPeers;
    private final ClusterGoal initialGoal;
    private volatile boolean emptySetting;

    private SelfManagedFlags(FlagValues flags, InitialCluster initialCluster, @Nullable PeerTlsConfig tls)
            throws ConfigException {
        this.flags = flags;
        this.initialCluster = initialCluster;
        this.trustsPeers = tls != null && tls.trustsCallers();
        this.initialGoal = read();
    }

    /** Validates the flags of a self-managed member. Returns null without {@code --self-managed}. */
    static @Nullable SelfManagedFlags of(FlagValues flags, InitialCluster initialCluster, @Nullable PeerTlsConfig tls)
            throws ConfigException {
        boolean fromFile = !flags.isDefault("cluster-file");
        String setting = firstGiven(flags, SETTINGS);
        if (!flags.bool("self-managed")) {
            if (fromFile || setting != null) {
                throw new ConfigException("--" + (fromFile ? "cluster-file" : setting) + " needs --self-managed");
            } else if (!flags.isDefault("leave-file")) {
                throw new ConfigException("--leave-file needs --self-managed");
            } else if (flags.bool(EXTERNAL)) {
                throw new ConfigException("--" + EXTERNAL + " needs --self-managed");
            }
            return null;
        }
        if (flags.bool("force-new-cluster")) {
            throw new ConfigException("--force-new-cluster does not apply to a self-managed member: use"
                    + " --continue-from-id and --continue-from-member");
        }
        if (flags.bool(EXTERNAL)) {
            // Rejects restore and continue-from flags, since each member would carry them out on its own.
            String other = setting != null ? setting : firstGiven(flags, List.of("leave-file"));
            if (other != null) {
                throw new ConfigException("--" + other + " cannot be used with --" + EXTERNAL
                        + (setting == null ? "" : ": move it into --cluster-file"));
            }
        } else if (fromFile && (setting != null || flags.isExplicit("initial-cluster"))) {
            throw new ConfigException("--" + (setting != null ? setting : "initial-cluster")
                    + " cannot be used with --cluster-file: move it into that file");
        }
        return new SelfManagedFlags(flags, initialCluster, tls);
    }

    private static @Nullable String firstGiven(FlagValues values, List<String> names) {
        return names.stream()
                .filter(name -> !values.isDefault(name))
                .findFirst()
                .orElse(null);
    }

    public ClusterGoal initialGoal() {
        return initialGoal;
    }

    public @Nullable Path file() {
        return flags.path("cluster-file");
    }

    /** Returns the desired cluster state, reading the cluster file again if there is one. */
    public ClusterGoal read() throws ConfigException {
        Path file = file();
        if (flags.bool(EXTERNAL)) {
            return external(file == null || Files.notExists(file) ? null : file);
        }
        return file == null ? goal(flags, initialCluster, true) : read("--cluster-file", file);
    }

    private ClusterGoal external(@Nullable Path file) throws ConfigException {
        FlagValues values = file == null ? null : values("--cluster-file", file);
        ClusterGoal goal = file == null || values == null
                ? goal(flags, initialCluster.alone(), true)
                : goal("--cluster-file", file, values);
        if (!goal.authenticated()) {
            throw new ConfigException("--" + EXTERNAL + " needs https peer URLs and --peer-trusted-ca-file");
        } else if (file != null
                && goal.except(initialCluster.name()).size() == goal.members().size()) {
            throw new ConfigException.InClusterFile(
                    file,
                    "--cluster-file " + file + " does not name " + initialCluster.name()
                            + ": add it, or delete the file");
        }
        List<ManagedMember> peers = initialCluster.members().entrySet().stream()
                .filter(member -> !member.getKey().equals(initialCluster.name()))
                .map(member -> ClusterGoal.member(member.getKey(), member.getValue()))
                .toList();
        return new ClusterGoal(
                goal.members(),
                goal.mayBootstrap(),
                true,
                goal.restore(),
                goal.continueFrom(),
                new ClusterGoal.External(values != null && values.isExplicit("initial-cluster"), peers));
    }

    @Nullable
    Path leaveFile() {
        return flags.path("leave-file");
    }

    String memberName() {
        return initialCluster.name();
    }

    /** Returns whether the cluster file has a setting that is ignored because its values are empty. Thread-safe. */
    public boolean hasEmptySetting() {
        return emptySetting;
    }

    ClusterGoal read(String source, Path file) throws ConfigException {
        return goal(source, file, values(source, file));
    }

    private static FlagValues values(String source, Path file) throws ConfigException {
        List<String> warnings = new ArrayList<>();
        FlagValues values;
        try {
            values = ConfigFile.readPart(file, warnings);
        } catch (ConfigException e) {
            throw new ConfigException.InClusterFile(file, e.getMessage());
        }
        try {
            if (!warnings.isEmpty()) {
                throw new ConfigException(warnings.get(0));
            }
            for (Flag flag : ServerFlags.all()) {
                if (values.isExplicit(flag.name())
                        && !flag.name().equals("initial-cluster")
                        && !SETTINGS.contains(flag.name())) {
                    throw new ConfigException(
                            "it takes initial-cluster, restore and continue-from, but not " + flag.name());
                }
            }
            return values;
        } catch (ConfigException e) {
            throw new ConfigException.InClusterFile(file, source + " " + file + ": " + e.getMessage());
        }
    }

    private ClusterGoal goal(String source, Path file, FlagValues values) throws ConfigException {
        try {
            if (values.isExplicit("initial-cluster")) {
                return goal(values, initialCluster.withMembers(values.string("initial-cluster")), file.equals(file()));
            } else if (flags.bool(EXTERNAL)) {
                return goal(values, initialCluster.alone(), file.equals(file()));
            }
            throw new ConfigException("initial-cluster is missing");
        } catch (ConfigException e) {
            throw new ConfigException.InClusterFile(file, source + " " + file + ": " + e.getMessage());
        }
    }

    /** @param inEffect whether to warn of empty settings and record them; false when reading the leave file */
    private ClusterGoal goal(FlagValues values, InitialCluster cluster, boolean inEffect) throws ConfigException {
        Map<String, List<String>> members = new TreeMap<>(cluster.members());
        if (members.containsKey(cluster.name())) {
            cluster.checkBootstrap();
        } else if (members.values().stream().flatMap(List::stream).anyMatch(cluster.advertisedPeerUrls()::contains)) {
            throw new ConfigException(
                    "--initial-cluster has this member's peer URL, but not under its --name " + cluster.name());
        }
        ClusterGoal.Restore restore = restore(values);
        boolean listed = !flags.bool(EXTERNAL) || values.isExplicit("initial-cluster");
        ClusterGoal.ContinueFrom continueFrom = continueFrom(values, listed ? members : null);
        if (inEffect) {
            warnOfEmpty(values, restore != null, continueFrom != null);
        }
        boolean encrypted = members.values().stream()
                .flatMap(List::stream)
                .allMatch(url -> url.startsWith("https:") || url.startsWith("unixs:"));
        return new ClusterGoal(
                members.entrySet().stream()
                        .map(member -> ClusterGoal.member(member.getKey(), member.getValue()))
                        .toList(),
                !cluster.existing(),
                trustsPeers && encrypted,
                restore,
                continueFrom);
    }

    /**
     * Warns of a restore or continue-from setting with empty values, which a script with unset variables writes.
     */
    private void warnOfEmpty(FlagValues values, boolean restores, boolean continues) {
        List<String> empty = SETTINGS.stream()
                .filter(name -> values.isExplicit(name) && !(name.startsWith("restore") ? restores : continues))
                .toList();
        if (!empty.isEmpty()) {
            LOG.warn("a setting is ignored, because {} are empty: fill them in, or remove the setting", empty);
        }
        emptySetting = !empty.isEmpty() && file() != null;
    }

    private ClusterGoal.@Nullable Restore restore(FlagValues values) throws ConfigException {
        if (values.isDefault("restore-id")) {
            String option = firstGiven(values, RESTORE_OPTIONS);
            if (option != null) {
                throw new ConfigException(
                        "--" + option + " needs --restore-id (restore.id): any name that was not used before");
            }
            return null;
        }
        if (flags.isDefault("backup-config") || flags.declinesBackups()) {
            throw new ConfigException("--restore-id needs --backup-config, which names the store");
        }
        String to = values.string("restore-to").strip();
        long revision = values.number("restore-to-revision");
        // An empty time or revision, as from a script's unset variable, must not restore the newest state.
        if (to.isEmpty()
                && revision == 0
                && (values.isExplicit("restore-to") || values.isExplicit("restore-to-revision"))) {
            return new ClusterGoal.Restore(id(values, "restore-id"), null, ClusterGoal.Restore.EMPTY_TARGET, "");
        }
        if (!to.isEmpty() && revision != 0) {
            throw new ConfigException("give either --restore-to or --restore-to-revision");
        }
        Instant time = to.isEmpty()
                ? null
                : Times.parse(to)
                        .orElseThrow(() -> new ConfigException("--restore-to \"" + to + "\" is not " + Times.EXPECTED));
        return new ClusterGoal.Restore(
                id(values, "restore-id"),
                time,
                revision,
                values.string("restore-timeline").strip());
    }

    /** @param members peer URLs by member name, or null if the configuration does not list the members */
    private static ClusterGoal.@Nullable ContinueFrom continueFrom(
            FlagValues values, @Nullable Map<String, List<String>> members) throws ConfigException {
        String member = values.string("continue-from-member").strip();
        if (values.isDefault("continue-from-id") != member.isEmpty()) {
            throw new ConfigException("give both --continue-from-id and --continue-from-member, or neither");
        } else if (member.isEmpty()) {
            return null;
        } else if (members != null && !members.containsKey(member)) {
            throw new ConfigException("--continue-from-member \"" + member + "\" is not one of " + members.keySet()
                    + ": correct it, or remove the setting");
        }
        return new ClusterGoal.ContinueFrom(id(values, "continue-from-id"), member);
    }

    /** Returns the id in flag {@code name}. Its characters are restricted because it becomes part of a file name. */
    private static String id(FlagValues values, String name) throws ConfigException {
        String id = values.string(name).strip();
        if (!id.matches("[A-Za-z0-9_-]{1,63}")) {
            throw new ConfigException(
                    "--" + name + " \"" + id + "\" must be up to 63 letters, digits, dashes and underscores");
        }
        return id;
    }
}
