package io.garboard.core.member;

import io.garboard.core.apply.ReplicatedState;
import io.garboard.core.compaction.AutoCompaction;
import io.garboard.core.datadir.Exclusion;
import io.garboard.core.datadir.Markers;
import io.garboard.core.member.bootstrap.HandshakeState;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.member.bootstrap.MemberStorage;
import io.garboard.core.member.bootstrap.SoloBootstrap;
import io.garboard.core.member.monitors.AttributePublisher;
import io.garboard.core.member.monitors.CorruptionMonitor;
import io.garboard.core.member.monitors.PeriodicTasks;
import io.garboard.core.member.monitors.VersionMonitor;
import io.garboard.core.member.peers.LinkMonitor;
import io.garboard.core.member.peers.PeerAddresses;
import io.garboard.core.member.peers.PeerPositionPoll;
import io.garboard.core.member.services.MemberServices;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.member.state.MemberObservers;
import io.garboard.core.member.state.MemberSnapshots;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.member.state.Scheduler;
import io.garboard.core.mvcc.RevisionBumps;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.node.NodeEnvironment;
import io.garboard.core.node.PeerPositions;
import io.garboard.core.node.RaftNode;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.raft.InvariantViolation;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.service.WitnessStatus;
import io.garboard.core.snapshot.SnapshotIdentity;
import io.garboard.core.storage.BackendScrub;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.witness.HandOver;
import io.garboard.core.witness.MemberWitness;
import io.garboard.core.witness.WitnessStore;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the core's components, and connects them to each other. Each joins the {@link Parts} as soon as it exists. */
final class RaftMemberAssembly {

    /** The order of closing. Whatever writes to the WAL or the backend stops before them. */
    enum Part {
        FILE_MONITOR,
        LEADER_REQUESTS,
        SCHEDULER,
        SCRUB,
        WATCHES,
        NODE,
        WITNESS,
        NETWORK,
        SNAPSHOTS,
        COMPACTIONS,
        SERVICES,
        BACKEND
    }

    private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

    final Parts<Part> parts;
    final MemberStorage memberStorage;
    final MemberState state;
    final PeerNetwork network;
    final SoloBootstrap soloBootstrap;
    final PeerAddresses addresses;
    final RaftNode node;
    final MemberServices services;
    final PeerRequestHandler peers;
    final RaftMemberMetrics metrics;
    final CorruptionMonitor corruption;
    final RestoreBump restoreBump;
    final HandOver handOver;
    private final @Nullable MemberWitness witness;

    RaftMemberAssembly(
            MemberConfig config,
            MemberEnvironment environment,
            MemberStorage memberStorage,
            AutoCompaction compaction,
            MemberObservers observers,
            FaultHandler halt,
            Parts<Part> parts)
            throws StorageException, IOException {
        this.parts = parts;
        parts.add(Part.BACKEND, memberStorage::close);
        LongSupplier nanoClock = environment.nanoClock();
        long startNanos = nanoClock.getAsLong();
        long self = config.node().memberId();
        WalIdentity identity = new WalIdentity(config.node().clusterId(), self);
        this.memberStorage = memberStorage;
        Markers.Wal markers = new Markers.Wal(environment.disk(), config.walDirectory());
        FaultHandler faults = (reason, cause) -> {
            memberStorage.recordFailure(cause);
            if (cause instanceof InvariantViolation violation && violation.isDivergence()) {
                Exclusion.DIVERGED.record(markers, self);
            }
            halt.halt(reason, cause);
        };
        memberStorage.bind(markers, identity, environment.random());
        state = MemberState.open(config, environment, memberStorage.backend(), observers, faults);
        parts.add(Part.BACKEND, state.storage()::close);
        parts.add(Part.WATCHES, state.hub()::close);
        HandshakeState handshakeState = new HandshakeState(markers, state.members());
        handshakeState.record();
        soloBootstrap = new SoloBootstrap(
                markers, state.members(), self, () -> state.store().currentRevision() <= 1);
        Scheduler scheduler = new Scheduler(environment);
        parts.add(Part.SCHEDULER, scheduler::close);
        network = environment.network();
        MemberRemoval removal = new MemberRemoval(self, state.members(), markers, scheduler, environment.removal());
        addresses = new PeerAddresses(network, state.members(), self, config.cluster());
        addresses.refresh();
        MemberSnapshots snapshots = new MemberSnapshots(
                new SnapshotIdentity(config.node().clusterId(), self),
                environment,
                memberStorage.installer(),
                state.storage(),
                state.lessor(),
                state.heap(),
                faults);
        parts.add(Part.SNAPSHOTS, snapshots::close);
        WitnessStore witnessStore = environment.witness();
        witness = witnessStore == null
                ? null
                : new MemberWitness(
                        witnessStore,
                        identity,
                        state.members(),
                        markers,
                        environment.threads(),
                        nanoClock,
                        environment.random()::nextLong);
        if (witness != null) {
            parts.add(Part.WITNESS, witness::close);
        } else {
            markers.setPromised(false);
        }
        ReplicatedState machine = state.machine(config, environment, snapshots.incoming(), () -> {
            try {
                handshakeState.record();
                if (state.members().members().size() > 1) {
                    soloBootstrap.confirm();
                }
                tellWitnessOfMembers();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot write to the WAL directory", e);
            }
            addresses.refresh();
            removal.check();
            memberStorage.voters(state.members().voters().size());
        });
        parts.add(Part.COMPACTIONS, machine::abandon);
        memberStorage.voters(state.members().voters().size());
        List<byte[]> bootstrapEntries =
                LogBootstrap.bootstrapEntries(config.cluster().initialMembers());
        LeaderChangeHandler leaderChanges = new LeaderChangeHandler(config, state.headers(), state.lessor());
        PeerPositions positions = new PeerPositionPoll(
                network.directory(),
                identity,
                handshakeState.origin(),
                state.members().members(),
                machine.applied().index());
        NodeEnvironment nodeEnvironment = new NodeEnvironment(
                environment.threads(),
                environment.disk(),
                nanoClock,
                environment.random(),
                network,
                snapshots.sender(),
                leaderChanges,
                observers.walFsync(),
                observers.walWrite(),
                faults,
                witness == null
                        ? positions
                        : witness.guarding(positions, machine.applied().index()),
                witness);
        if (config.cluster().forceNew()) {
            LogBootstrap.removeOtherMembers(config, environment, machine);
            memberStorage.keepRepairCopies();
            markers.readmit(Exclusion.DIVERGED, self);
            soloBootstrap.confirm();
            markers.readmit(Exclusion.CLAIMED, self);
        }
        node = environment
                .nodes()
                .start(
                        config.node(),
                        nodeEnvironment,
                        config.walDirectory(),
                        LogBootstrap.options(config),
                        machine,
                        bootstrapEntries);
        parts.add(Part.NODE, node::close);
        node.holdElections(config.cluster().holdsElections());
        node.requireOfCandidates(config.cluster().holdsElections() ? LogPosition.NEVER : LogPosition.START);
        snapshots.attach(node);
        tellWitnessOfMembers();
        state.hub().start(environment.threads());
        services = new MemberServices(
                config,
                environment,
                state,
                node,
                snapshots,
                scheduler,
                witness == null ? Runnable::run : witness::afterRelease,
                faults);
        parts.add(Part.SERVICES, services::close);
        parts.add(Part.LEADER_REQUESTS, services::cancelLeaderRequests);
        restoreBump = new RestoreBump(
                new RevisionBumps(state.storage(), state.store()),
                services.proposals(),
                config.cluster().bumpsRevision() ? environment.wallClock() : null);
        handOver = new HandOver(node, network, witness);
        peers = new PeerRequestHandler(
                node,
                handOver,
                state.members(),
                services,
                addresses,
                removal,
                snapshots,
                handshakeState,
                soloBootstrap,
                state.store()::currentRevision,
                environment.commands().known(),
                environment.software());
        BackendScrub scrub = new BackendScrub(state.storage(), state.store().hasReadAllRows(), damage -> {
            memberStorage.recordFailure(damage);
            if (memberStorage.isReplaceable()) {
                faults.halt("the backend is corrupt: " + damage.getMessage(), damage);
            }
        });
        parts.add(Part.SCRUB, scrub::stop);
        metrics = new RaftMemberMetrics(
                node,
                state,
                services,
                peers,
                memberStorage,
                snapshots,
                scrub,
                witness == null ? () -> WitnessStatus.OFF : witness::status);
        corruption = new CorruptionMonitor(
                services.proposals(), network, state.members(), services.maintenance(), self, config.requestMillis());
        AttributePublisher attributes = new AttributePublisher(
                config, services.proposals(), state.members(), node::hasDurableLeaderEntry, scheduler);
        VersionMonitor versions = new VersionMonitor(
                services.proposals(),
                network,
                state.members(),
                self,
                environment.commands().known(),
                config.requestMillis());
        new PeriodicTasks(scheduler, services, state, compaction)
                .start(config, attributes, versions, snapshots, corruption, scrub);
        scheduler.every(LinkMonitor.CHECK_MILLIS, services::checkPeers);
        leaderChanges.started(() -> {
            attributes.publish();
            versions.check();
        });
        LOG.info(
                "member started: memberId={} clusterId={} revision={} keys={} tookMillis={}",
                Long.toHexString(self),
                Long.toHexString(config.node().clusterId()),
                state.store().currentRevision(),
                state.store().keys(),
                (nanoClock.getAsLong() - startNanos) / 1_000_000);
        parts.add(Part.BACKEND, () -> closeBackend(scrub));
        // Start the network last, because incoming requests need all other components.
        parts.add(Part.NETWORK, network::close);
        network.start(peers);
        addresses.open();
        removal.check();
    }

    private void tellWitnessOfMembers() throws IOException {
        if (witness != null) {
            witness.membersChanged();
        }
    }

    private void closeBackend(BackendScrub scrub) throws StorageException {
        state.storage().close(backend -> {
            // Without a stored key index, the next start reads every row and handles the corruption.
            if (scrub.hasFoundCorruption() || services.space().defragmenter.hasFoundDamage()) {
                LocalRows.delete(backend);
            } else {
                state.store().storeIndex(backend);
            }
        });
    }
}
