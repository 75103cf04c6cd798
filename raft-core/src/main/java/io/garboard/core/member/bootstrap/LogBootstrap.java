package io.garboard.core.member.bootstrap;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.MembershipChange;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.node.NodeLog;
import io.garboard.core.node.StateMachine;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.DirectCommits;
import io.garboard.core.task.HeapLimit;
import io.garboard.core.wal.WalEnvironment;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WalOptions;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a WAL's initial membership: the initial members for a new WAL, or this member alone at the end of an existing
 * one for {@code --force-new-cluster}. Runs on the starting thread, before the node starts.
 */
public final class LogBootstrap {

    private static final Logger LOG = LoggerFactory.getLogger(LogBootstrap.class);

    private LogBootstrap() {}

    public static WalOptions options(MemberConfig config) {
        return WalOptions.DEFAULT.withCacheBytes(HeapLimit.WAL_CACHE.value()).withFsync(config.fsyncWal());
    }

    /** Returns the payloads of a new cluster's first entries, which are identical on every initial member. */
    public static List<byte[]> bootstrapEntries(List<ClusterMember> initialMembers) {
        return initialMembers.stream()
                .map(initialMember -> MembershipChange.newBuilder()
                        .setKind(
                                initialMember.learner()
                                        ? MembershipChange.Kind.ADD_LEARNER
                                        : MembershipChange.Kind.ADD_VOTER)
                        .setMaxLearners(initialMember.learner() ? initialMembers.size() : 0)
                        .setMemberId(initialMember.id())
                        .addAllPeerUrls(initialMember.peerUrls())
                        .build()
                        .toByteArray())
                .toList();
    }

    /**
     * Creates the WAL of a restored or imported member, with its initial membership.
     *
     * @param directory must not hold a WAL
     * @param initialMembers must be the same on every member
     * @param commands the encoded commands that the restored backend has yet to apply
     */
    public static void create(
            WalEnvironment environment,
            Path directory,
            WalIdentity identity,
            List<ClusterMember> initialMembers,
            List<byte[]> commands)
            throws IOException {
        NodeLog.create(
                environment,
                directory,
                identity,
                WalOptions.DEFAULT.withSmallSegments(),
                commands,
                bootstrapEntries(initialMembers));
    }

    /** Creates the WAL of a member that gets everything from its leader. */
    public static void createEmpty(WalEnvironment environment, Path directory, WalIdentity identity)
            throws IOException {
        NodeLog.createEmpty(environment, directory, identity, WalOptions.DEFAULT.withSmallSegments());
    }

    /** Raises the WAL's term, since clients such as Patroni reject a known cluster id with a lower Raft term. */
    public static void continueTerm(WalEnvironment environment, Path directory, WalIdentity identity, long term)
            throws IOException {
        NodeLog.raiseTerm(environment, directory, identity, WalOptions.DEFAULT.withSmallSegments(), term);
    }

    /** Writes a restored backend's identifying digest, and the applied position that {@link #create} expects. */
    public static void initializeRestored(StateMachineStorage backend) throws StorageException {
        initializeRestored(backend, 0);
    }

    /**
     * Writes a restored backend's identifying digest and its applied position. The salt distinguishes restores that
     * have the same rows but different initial log entries.
     */
    public static void initializeRestored(StateMachineStorage backend, long salt) throws StorageException {
        WriteBatch batch = new WriteBatch();
        try (ReadView view = backend.openReadView()) {
            ClusterMembership.putOrigin(batch, RestoreDigest.of(view) ^ (salt << 1));
        }
        new AppliedPosition(NodeLog.RESTORED.index(), NodeLog.RESTORED.term()).putTo(batch);
        DirectCommits.commit(backend, batch);
        backend.sync();
    }

    /** Implements {@code --force-new-cluster}: rewrites the WAL so that this member is the only member. */
    public static void removeOtherMembers(MemberConfig config, MemberEnvironment environment, StateMachine machine)
            throws IOException {
        MembershipChange change = MembershipChange.newBuilder()
                .setKind(MembershipChange.Kind.ISOLATE)
                .setMemberId(config.node().memberId())
                .build();
        NodeLog.forceNewCluster(
                new WalEnvironment(environment.disk(), environment.random()),
                config.walDirectory(),
                environment.nodes().effective(options(config)),
                new WalIdentity(config.node().clusterId(), config.node().memberId()),
                machine,
                change.toByteArray());
        LOG.warn("forced a new cluster: this member is now the only member");
    }
}
