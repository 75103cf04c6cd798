package io.garboard.server.wiring;

import io.garboard.config.ErrorText;
import io.garboard.core.datadir.Exclusion;
import io.garboard.core.member.RaftMember;
import io.garboard.core.member.bootstrap.MemberStorage;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.member.state.MemberObservers;
import io.garboard.core.member.state.RemovalListener;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.service.MemberSoftware;
import io.garboard.core.witness.WitnessStore;
import io.garboard.lifecycle.restore.StoreBackups;
import io.garboard.lifecycle.selfmanaged.Waiting;
import io.garboard.lifecycle.startup.Bootstrap;
import io.garboard.lifecycle.startup.Need;
import io.garboard.lifecycle.startup.Startup;
import io.garboard.proxy.WarmUp;
import io.garboard.proxy.metrics.Durations.Kind;
import io.garboard.proxy.metrics.MetricsRegistry;
import io.garboard.proxy.peer.HttpPeerNetwork;
import io.garboard.proxy.peer.PeerSurveys;
import io.garboard.proxy.peer.PeerUrlFlags;
import io.garboard.proxy.peer.RemoteMembers;
import io.garboard.server.config.FeatureGates.Gate;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.ExitCode;
import io.garboard.server.launch.StartException;
import io.garboard.server.launch.Version;
import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Opens the storage and the peer network, and starts a member on them. A failed attempt closes what it has opened. */
record MemberStarter(
        ServerConfig config,
        DataDirectory data,
        ServerHost host,
        KeptCopiesMonitor copies,
        WarmUp warmUp,
        FaultHandler faults) {

    record Started(RaftMember member, MetricsRegistry metrics, StateMachineStorageProvider backend, Need next) {}

    /** Meets the lifecycle's needs until the member runs. {@code managed} is null without {@code --self-managed}. */
    Started start(
            @Nullable SelfManagement managed,
            StoreBackups backups,
            @Nullable WitnessStore witness,
            RemovalListener removal)
            throws StartException, InterruptedException {
        try {
            Need need = host.start(managed == null ? ClusterBootstrap.plainMode(config, backups) : managed.mode());
            while (true) {
                Need.Open open = (Need.Open) await(need, managed);
                try {
                    return complete(
                            open,
                            managed,
                            backups,
                            managed == null
                                    ? start(open.plan(), () -> null, witness, removal)
                                    : start(open.plan(), managed::status, witness, managed::removed));
                } catch (StartException e) {
                    need = open.failed().with(e);
                    if (need instanceof Need.End) {
                        throw e;
                    }
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            throw failure(e);
        }
    }

    /** Serves probes and peers for as long as the member must wait, and returns the next need. */
    private Need await(Need need, @Nullable SelfManagement managed) throws IOException, InterruptedException {
        if (!(need instanceof Need.Listen)) {
            return need;
        }
        warmUp.await();
        MetricsRegistry metrics = new MetricsRegistry();
        if (managed != null) {
            managed.register(metrics);
        }
        copies.register(metrics);
        host.health().register(metrics);
        Supplier<String> readiness = () -> Optional.ofNullable(host.lifecycle().waiting())
                .map(Waiting::text)
                .orElse("starting");
        return host.health().waitingServer().runWithProbes(readiness, metrics, () -> need);
    }

    private Started complete(Need.Open open, @Nullable SelfManagement managed, StoreBackups backups, Started started)
            throws IOException {
        RaftMember member = started.member();
        Need need;
        try {
            backups.onMemberStarted(BackupWiring.saved(member, data), member.unbumpedRevision());
            need = open.then().with(member.membership(), member.mayHaveLostDisk());
        } catch (IOException e) {
            closeAfter(e, member);
            throw e;
        }
        if (managed != null) {
            managed.supervise(started.metrics(), need);
        }
        return new Started(member, started.metrics(), started.backend(), need);
    }

    /** Meets the needs of a running member that is not self-managed, until it may serve. */
    void awaitServing(Need first) throws StartException, InterruptedException {
        try {
            for (Need need = first; !(need instanceof Need.Serve); ) {
                if (need instanceof Need.AskPeers ask) {
                    try (PeerSurveys surveys = new PeerSurveys(config.proxy().peerTls())) {
                        need = ask.then().with(surveys.askAnyMode(ask.targets()));
                    }
                } else if (need instanceof Need.Pause pause) {
                    TimeUnit.NANOSECONDS.sleep(pause.nanos());
                    need = pause.then().get();
                } else {
                    throw new StartException(((Need.Restart) need).reason(), null, ExitCode.RESTART);
                }
            }
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private static StartException failure(Exception cause) {
        int exitCode = cause instanceof Exclusion.ExcludedException ? ExitCode.REMOVED : ExitCode.START_FAILED;
        return new StartException(ErrorText.of(cause), cause, exitCode);
    }

    private Started start(
            Startup.Plan plan,
            Supplier<@Nullable ManagedStatus> status,
            @Nullable WitnessStore witness,
            RemovalListener removal)
            throws StartException, InterruptedException {
        // Open the storage first: it does not need Armeria, which is still loading in the background.
        MemberStorage storage = openStorage(plan);
        StateMachineStorageProvider backend = host.backend(plan.backend());
        MetricsRegistry metrics;
        MemberConfig memberConfig;
        HttpPeerNetwork network;
        try {
            warmUp.await();
            metrics = metrics();
            copies.register(metrics);
            Bootstrap.Result bootstrapped = bootstrap(plan);
            memberConfig = config.core()
                    .member(
                            bootstrapped.identity(),
                            bootstrapped.settings(),
                            data.dir().wal());
            network = new HttpPeerNetwork(
                    config.proxy().peers(bootstrapped.identity()),
                    metrics.meters(),
                    status,
                    new PeerUrlFlags(
                            ClusterBootstrap.advertisedUrls(config),
                            config.initialCluster().members().values().stream()
                                    .flatMap(List::stream)
                                    .toList()));
        } catch (IOException | IllegalArgumentException e) {
            closeAfter(e, storage::close);
            throw failure(e);
        } catch (InterruptedException | RuntimeException e) {
            closeAfter(e, storage::close);
            throw e;
        }
        host.health().watch(network);
        MemberSoftware software = new MemberSoftware(Version.current().garboard(), backend.name());
        try {
            // The member takes ownership of the storage, and closes it if the start fails.
            RaftMember member = RaftMember.start(
                    memberConfig,
                    MemberEnvironment.system()
                            .with(network, removal)
                            .withSoftware(software)
                            .withWitness(witness),
                    storage,
                    config.core().compaction(),
                    new MemberObservers(
                            metrics.durations().observer(Kind.WAL_FSYNC),
                            metrics.durations().observer(Kind.WAL_WRITE),
                            metrics.durations().observer(Kind.BACKEND_COMMIT),
                            metrics.durations().operations()),
                    faults);
            return new Started(member, metrics, backend, new Need.End());
        } catch (StorageException | IOException | IllegalArgumentException e) {
            network.close();
            throw failure(e);
        }
    }

    private MemberStorage openStorage(Startup.Plan plan) throws StartException {
        try {
            return host.lifecycle().open(plan);
        } catch (StorageException | IOException | IllegalArgumentException e) {
            throw failure(e);
        }
    }

    private MetricsRegistry metrics() {
        MetricsRegistry metrics = new MetricsRegistry();
        for (Gate gate : Gate.values()) {
            metrics.featureGate(gate.name(), gate.stage(), config.core().gates().isEnabled(gate));
        }
        return metrics;
    }

    private Bootstrap.Result bootstrap(Startup.Plan plan) throws IOException {
        if (ClusterBootstrap.bootstraps(config, plan)) {
            host.checkBootstrap();
        }
        return ClusterBootstrap.of(
                config, plan, data.dir(), new RemoteMembers(config.proxy().peerTls()));
    }

    static void closeAfter(Exception failure, AutoCloseable part) {
        try {
            part.close();
        } catch (Exception e) {
            failure.addSuppressed(e);
        }
    }
}
