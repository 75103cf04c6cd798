package io.garboard.server.wiring;

import io.garboard.core.member.ClusterSettings;
import io.garboard.core.membership.ClusterIdentity;
import io.garboard.core.membership.ClusterMember;
import io.garboard.core.peer.PeerDirectory;
import io.garboard.core.peer.PeerDirectory.RemoteCluster;
import io.garboard.core.wal.FileDisk;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WriteAheadLog;
import io.garboard.proxy.peer.RemoteMembers;
import io.garboard.server.config.ConfigException;
import io.garboard.server.config.InitialCluster;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.StartException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out who this member is and with whom it begins, as etcd does: from its log if it has one, else from
 * {@code --initial-cluster}, else from the cluster that it joins.
 *
 * <p>Source: etcd's {@code server/etcdserver/bootstrap.go}.
 */
final class ClusterBootstrap {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterBootstrap.class);

    private static final long LOOK_MILLIS = 1_000;
    private static final long JOIN_MILLIS = 10_000;

    private static final String REJOIN =
            " It had data in this cluster once and has none now, and a member must not forget"
                    + " what it has promised. Remove it (etcdctl member remove), add it again (etcdctl member add), and start it"
                    + " with an empty data directory and --initial-cluster-state=existing.";

    private final ClusterSettings rules;
    private final InitialCluster cluster;
    private final PeerDirectory directory;

    /** Who the member is, and with whom it begins. */
    record Bootstrapped(WalIdentity identity, ClusterSettings settings) {}

    private ClusterBootstrap(ServerConfig config, PeerDirectory directory) {
        this.rules = config.core().cluster();
        this.cluster = config.initialCluster();
        this.directory = directory;
    }

    static Bootstrapped of(ServerConfig config, DataDirectory data, PeerDirectory directory)
            throws StartException, IOException {
        WalIdentity known = WriteAheadLog.identity(new FileDisk(), data.wal());
        if (known != null) {
            return new Bootstrapped(known, config.core().cluster());
        }
        ClusterBootstrap bootstrap = new ClusterBootstrap(config, directory);
        try {
            return config.initialCluster().existing() ? bootstrap.join() : bootstrap.found();
        } catch (ConfigException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
    }

    // ---- a new cluster ----

    /** The members of a new cluster, whoever may be there already. */
    static Bootstrapped founding(ServerConfig config) throws ConfigException {
        return founding(config.initialCluster(), config.core().cluster());
    }

    private static Bootstrapped founding(InitialCluster cluster, ClusterSettings rules) throws ConfigException {
        cluster.checkFounding();
        List<ClusterMember> founders = new ArrayList<>();
        for (List<String> urls : cluster.members().values()) {
            List<String> peerUrls = urls.stream().sorted().toList();
            founders.add(new ClusterMember(
                    ClusterIdentity.memberId(peerUrls, cluster.token()), "", peerUrls, List.of(), false));
        }
        founders.sort(Comparator.comparing(ClusterMember::id, Long::compareUnsigned));
        long memberId = ClusterIdentity.memberId(cluster.ownUrls(), cluster.token());
        long clusterId = ClusterIdentity.clusterId(
                founders.stream().map(ClusterMember::id).toList());
        return new Bootstrapped(new WalIdentity(clusterId, memberId), settings(rules, founders, List.of()));
    }

    private Bootstrapped found() throws ConfigException, StartException {
        Bootstrapped founded = founding(cluster, rules);
        refuseIfKnown(founded.identity().memberId());
        return founded;
    }

    /** If the others run already and know this member as one that has run, its data was lost. */
    private void refuseIfKnown(long memberId) throws StartException {
        List<String> others = cluster.otherUrls();
        if (others.isEmpty()) {
            return;
        }
        RemoteCluster remote;
        try {
            remote = directory.ask(others, LOOK_MILLIS);
        } catch (RemoteMembers.EtcdPeerException e) {
            // They may be about to be replaced too.
            LOG.warn("{}", e.getMessage());
            return;
        } catch (IOException e) {
            LOG.debug("no other member runs yet", e);
            return;
        }
        for (ClusterMember member : remote.members()) {
            if (member.id() == memberId && !member.clientUrls().isEmpty()) {
                throw new StartException(
                        "member " + Long.toHexString(memberId) + " has already been bootstrapped." + REJOIN);
            }
        }
    }

    // ---- an existing cluster ----

    private Bootstrapped join() throws ConfigException, StartException {
        cluster.checkJoining();
        RemoteCluster remote;
        try {
            remote = directory.ask(cluster.otherUrls(), JOIN_MILLIS);
        } catch (IOException e) {
            throw new StartException("cannot fetch cluster info from peer urls: " + e.getMessage(), e);
        }
        if (remote.members().size() != cluster.members().size()) {
            throw mismatch(remote, "member count is unequal");
        }
        ClusterMember self = null;
        for (ClusterMember member : remote.members()) {
            String name = cluster.nameOf(member.peerUrls());
            if (name == null) {
                throw mismatch(
                        remote,
                        "PeerURLs: no match found for existing member (" + Long.toHexString(member.id()) + ", "
                                + member.peerUrls() + ")");
            }
            if (name.equals(cluster.name())) {
                self = member;
            }
        }
        if (self == null) {
            throw mismatch(remote, "no existing member has the URLs of " + cluster.name());
        }
        if (self.isStarted()) {
            throw new StartException("member " + Long.toHexString(self.id()) + " has run before." + REJOIN);
        }
        return new Bootstrapped(
                new WalIdentity(remote.clusterId(), self.id()), settings(rules, List.of(), remote.members()));
    }

    private StartException mismatch(RemoteCluster remote, String reason) {
        List<String> existing = remote.members().stream()
                .map(member -> Long.toHexString(member.id()) + "=" + String.join(",", member.peerUrls()))
                .toList();
        return new StartException("error validating peerURLs: " + reason + " (the cluster has " + existing
                + ", --initial-cluster names " + cluster.members().keySet() + ")");
    }

    /** {@code --force-new-cluster} is for a member with a log alone. */
    private static ClusterSettings settings(
            ClusterSettings rules, List<ClusterMember> founders, List<ClusterMember> remotes) {
        return new ClusterSettings(
                founders,
                remotes,
                false,
                rules.strictReconfigCheck(),
                rules.maxLearners(),
                rules.corruptCheckInterval(),
                rules.compactHashCheckInterval());
    }
}
