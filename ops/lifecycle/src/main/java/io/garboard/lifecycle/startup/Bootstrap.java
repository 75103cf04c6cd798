package io.garboard.lifecycle.startup;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Exclusion;
import io.garboard.core.datadir.Markers;
import io.garboard.core.member.MembershipControl;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.peer.PeerDirectory;
import io.garboard.core.peer.PeerDirectory.RemoteCluster;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the identity of a member that is not self-managed, at its first start: from {@code --initial-cluster}, or from the cluster
 * that it joins.
 *
 * <p>Source: etcd's {@code server/etcdserver/bootstrap.go}.
 */
public final class Bootstrap {

    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
    private static final long PROBE_MILLIS = 1_000;
    private static final long JOIN_MILLIS = 10_000;

    /** The part of an error message that tells the operator how a member rejoins after it has lost its data. */
    public static final String REJOIN =
            " It had data in this cluster once and has none now, and rejoining under its old ID"
                    + " could lose committed writes. Remove it (etcdctl member remove), add it again (etcdctl member add), and start it"
                    + " with an empty data directory and --initial-cluster-state=existing.";

    public record Result(WalIdentity identity, ClusterSettings settings) {}

    /** The {@code --initial-cluster*} flags. Each method throws if they are inconsistent. */
    public interface InitialFlags {

        boolean joinsExisting();

        List<String> otherUrls() throws IOException;

        /** Returns the identity and settings with which this member bootstraps a new cluster. */
        Result newCluster() throws IOException;

        ClusterMember selfIn(RemoteCluster cluster) throws IOException;
    }

    private final ClusterSettings baseSettings;
    private final InitialFlags flags;
    private final Markers.Wal wal;
    private final PeerDirectory directory;

    private Bootstrap(ClusterSettings baseSettings, InitialFlags flags, Markers.Wal wal, PeerDirectory directory) {
        this.baseSettings = baseSettings;
        this.flags = flags;
        this.wal = wal;
        this.directory = directory;
    }

    /**
     * Determines the identity and cluster settings of a member that is not self-managed. Runs before each start.
     *
     * @param known the identity in the WAL; null if there is no WAL
     * @param baseSettings the cluster settings, without initial or remote members
     * @throws Exclusion.ExcludedException if there is no WAL, and an earlier run has barred the member from its cluster
     */
    public static Result run(
            @Nullable WalIdentity known,
            ClusterSettings baseSettings,
            InitialFlags flags,
            Markers.Wal wal,
            PeerDirectory directory)
            throws IOException {
        Bootstrap bootstrap = new Bootstrap(baseSettings, flags, wal, directory);

        if (known != null) {
            return bootstrap.restart(known);
        }
        return flags.joinsExisting() ? bootstrap.join() : bootstrap.bootstrapCluster();
    }

    /**
     * Determines the identity and cluster settings for a plan. After a forced new cluster or a join, also records
     * whether the data begins a new backup lineage.
     *
     * @param flags null for a self-managed member, whose plan has the identity
     */
    public static Result run(Startup.Plan plan, @Nullable InitialFlags flags, DataDir dir, PeerDirectory directory)
            throws IOException {
        Result result = flags == null
                ? new Result(Objects.requireNonNull(plan.identity()), plan.settings())
                : run(plan.identity(), plan.settings(), flags, dir.markers().wal(), directory);
        // The marker dates the lineage: backups by older releases belong to it only if they were written later.
        if (result.settings().forceNew() || !result.settings().remotes().isEmpty()) {
            dir.markers().set(Markers.Flag.NEW_HISTORY, result.settings().forceNew());
        }
        return result;
    }

    /**
     * If this member's address has changed, also dials {@code --initial-cluster}, as its peers may have moved too.
     *
     * @param advertised the advertised peer URLs; empty if the flag has its default, which is not a real address
     */
    static void handleAddressChange(
            MembershipControl member, List<String> advertised, Map<String, List<String>> initialCluster) {
        for (ClusterMember self : member.members()) {
            if (self.id() == member.status().memberId()
                    && !advertised.isEmpty()
                    && Collections.disjoint(advertised, self.peerUrls())) {
                LOG.warn(
                        "--initial-advertise-peer-urls is not the member list's {}. If this member has moved, run etcdctl member update {} --peer-urls={}",
                        self.peerUrls(),
                        Long.toHexString(self.id()),
                        String.join(",", advertised));
                member.setFallbackUrls(initialCluster);
            }
        }
    }

    private Result restart(WalIdentity identity) throws IOException {

        if (!flags.joinsExisting() && WriteAheadLog.isBlank(wal.disk(), wal.directory())) {
            // Repeats an interrupted bootstrap. Without the bootstrap entries, no member would ever campaign.
            Result newCluster = flags.newCluster();
            if (newCluster.identity().equals(identity)) {
                return newCluster;
            }
        }
        return new Result(identity, baseSettings);
    }

    private Result bootstrapCluster() throws IOException {
        Result newCluster = flags.newCluster();
        long memberId = newCluster.identity().memberId();
        Exclusion.check(wal, memberId);
        Set<String> ownUrls = newCluster.settings().initialMembers().stream()
                .filter(initialMember -> initialMember.id() == memberId)
                .flatMap(initialMember -> initialMember.peerUrls().stream())
                .collect(Collectors.toSet());
        for (ClusterMember member : runningMembers()) {
            if (member.id() == memberId && !member.clientUrls().isEmpty()) {
                throw alreadyBootstrapped(wal, memberId, true);
            } else if (member.isStarted() && Set.copyOf(member.peerUrls()).equals(ownUrls)) {
                throw alreadyBootstrapped(wal, member.id(), false);
            }
        }
        if (newCluster.settings().initialMembers().size() == 1) {
            wal.setBootstrappedAlone(true);
        }
        return newCluster;
    }

    /**
     * An imported or replaced member has another id than the flags imply, and matches only by its peer URL. It is not
     * barred for good, since the running cluster may be about to be shut down.
     */
    static IOException alreadyBootstrapped(Markers.Wal wal, long memberId, boolean hasOwnId) {
        return hasOwnId
                ? lostData(wal, memberId, "has already been bootstrapped.")
                : new IOException("member " + Long.toHexString(memberId)
                        + " has already been bootstrapped at this peer URL." + REJOIN
                        + " To bootstrap a new cluster instead, first stop every member of the old one.");
    }

    private List<ClusterMember> runningMembers() throws IOException {
        List<String> others = flags.otherUrls();
        try {
            return others.isEmpty()
                    ? List.of()
                    : directory.ask(others, PROBE_MILLIS).members();
        } catch (PeerDirectory.IncompatiblePeerException e) {
            // Not fatal, since the incompatible peers may be about to be replaced too.
            LOG.warn("{}", e.getMessage());
        } catch (IOException e) {
            LOG.debug("no other member runs yet", e);
        }
        return List.of();
    }

    private Result join() throws IOException {
        List<String> others = flags.otherUrls();
        RemoteCluster cluster;
        try {
            cluster = directory.ask(others, JOIN_MILLIS);
        } catch (IOException e) {
            throw new IOException("cannot fetch cluster info from peer urls: " + e.getMessage(), e);
        }
        ClusterMember self = flags.selfIn(cluster);
        Exclusion.check(wal, self.id());
        if (self.isStarted()) {
            throw lostData(wal, self.id(), "has run before.");
        }
        return new Result(
                new WalIdentity(cluster.clusterId(), self.id()),
                baseSettings.forFirstStart(List.of(), cluster.members()));
    }

    private static IOException lostData(Markers.Wal wal, long memberId, String finding) {
        Exclusion.LOST_DATA.record(wal, memberId);
        return new IOException("member " + Long.toHexString(memberId) + " " + finding + REJOIN);
    }
}
