package io.garboard.server.wiring;

import io.garboard.core.backup.SavedState;
import io.garboard.core.backup.StoppedEtcd;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Engines;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.member.bootstrap.ImportMarker;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.peer.wire.EtcdPosition;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.selfmanaged.Reconciler;
import io.garboard.core.selfmanaged.Survey;
import io.garboard.core.selfmanaged.Waiting;
import io.garboard.core.selfmanaged.WaitingLog;
import io.garboard.core.startup.ImportPolicy;
import io.garboard.core.startup.Step;
import io.garboard.core.storage.VerifiedStorage;
import io.garboard.core.wal.MarkerFiles;
import io.garboard.core.wal.WalIdentity;
import io.garboard.proxy.peer.PeerSurveys;
import io.garboard.proxy.peer.WaitingPeerListener;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.StagedMember;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replaces the data directory of a stopped etcd with a Garboard member of the same ids. */
final class EtcdImport {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdImport.class);
    private static final int PROGRESS_SHIFT = 28;

    private final ServerConfig config;
    private final Path root;
    private final Path member;
    private final DataDir dir;
    private final WaitingLog log = new WaitingLog(System::nanoTime);

    EtcdImport(ServerConfig config, DataDir dir) {
        this.config = config;
        this.dir = dir;
        this.root = dir.root();
        this.member = dir.path(Name.MEMBER);
    }

    /** Refuses a directory that cannot be imported in place. Changes nothing. */
    void check() throws IOException {
        if (config.walDir() != null) {
            throw new IOException("etcd's data cannot be imported with --wal-dir: move etcd's WAL files to "
                    + DataDirectory.at(root, null).wal() + ", and start without the flag");
        }
        StoppedEtcd.lock(root).close();
        for (Path part : List.of(member, dir.path(Name.WAL), dir.path(Name.SNAP))) {
            // The new member would silently live on another disk than etcd's.
            if (Files.isSymbolicLink(part)
                    || !Files.getAttribute(part, "unix:dev").equals(Files.getAttribute(root, "unix:dev"))) {
                throw new IOException(part
                        + " is a link or a mount point, so it cannot be imported in place: run garboard snapshot restore "
                        + root + " --data-dir NEW-DIRECTORY");
            }
        }
    }

    /** What probes and {@code garboard status} are told. Any thread. */
    String activity() {
        Waiting waiting = log.current();
        return waiting == null ? "importing etcd's data" : "waiting: " + waiting.text();
    }

    /** After {@link #check}. Changes nothing until the other voters have stopped etcd too. */
    @SuppressWarnings("try") // the lock and the listener are only held
    void run(Engines engines) throws IOException {
        StoppedEtcd.Log etcd = StoppedEtcd.log(root);
        ManagedStatus own = status(etcd);
        try (SavedState state = StoppedEtcd.open(root);
                Closeable lock = StoppedEtcd.lock(root)) {
            SavedState.Summary summary = state.check();
            if (etcd.members().size() == 1) {
                importState(engines, state, etcd, own.getEtcdPosition());
                return;
            }
            // Now, while the other members still serve.
            Preflight.checkQuota(config, VerifiedStorage.rowBytes(summary.rows(), summary.valueBytes()));
            try (StagedMember trial = StagedMember.beside(dir)) {
                createBackend(engines, trial);
            }
            try (WaitingPeerListener listener =
                    new WaitingPeerListener(config.proxy().peers(etcd.identity()), () -> own, urls -> {})) {
                if (awaitTurn(own, listener) instanceof Step.Join join) {
                    join(engines, etcd.identity(), join.inviter().getEtcdPosition());
                } else {
                    importState(engines, state, etcd, own.getEtcdPosition());
                }
            }
        }
    }

    private ManagedStatus status(StoppedEtcd.Log etcd) throws IOException {
        if (etcd.members().stream()
                .noneMatch(each -> each.id() == etcd.identity().memberId())) {
            throw new IOException("the etcd in " + root
                    + " is not listed as a member in its own database, so its data may be stale:"
                    + " restore a snapshot of the cluster with garboard snapshot restore");
        }
        return ManagedStatus.newBuilder()
                .setState(ManagedStatus.State.ETCD)
                .setName(config.core().name())
                .setClusterId(etcd.identity().clusterId())
                .setMemberId(etcd.identity().memberId())
                .addAllMembers(etcd.members().stream().map(Survey::describe).toList())
                .setEtcdPosition(EtcdPosition.newBuilder()
                        .setTerm(etcd.last().term())
                        .setIndex(etcd.last().index()))
                .build();
    }

    private Step awaitTurn(ManagedStatus own, WaitingPeerListener listener) throws IOException {
        try (PeerSurveys surveys = new PeerSurveys(config.proxy().peerTls())) {
            while (true) {
                Step step = new ImportPolicy(own, surveys.askAboutImport(ImportPolicy.targets(own))).decide();
                if (!(step instanceof Step.Wait wait)) {
                    log.set(null);
                    return step;
                }
                log.set(wait.waiting());
                Thread.sleep(Reconciler.TICK_MILLIS);
                listener.reloadTls();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the other members");
        }
    }

    private void importState(Engines engines, SavedState state, StoppedEtcd.Log etcd, EtcdPosition position)
            throws IOException {
        WalIdentity identity = etcd.identity();
        try (StagedMember made = StagedMember.beside(dir)) {
            LOG.info("importing etcd's data in {}", root);
            long salt = new SecureRandom().nextLong();
            long revision = Restoration.fill(engines, made, salt, (engine, work) -> copy(state, engine));
            // This member first: a joining one that has only the first entries must not take itself for the only voter.
            List<ClusterMember> founders = etcd.members().stream()
                    .sorted(Comparator.comparing(each -> each.id() != identity.memberId()))
                    .toList();
            LogBootstrap.create(made.wal(), identity, founders, etcd.commands());
            commit(made, position);
            LOG.info(
                    "imported etcd's data: revision={} laterRequests={}",
                    revision,
                    etcd.commands().size());
        }
    }

    /** Keeps etcd's ids. The leader sends the data. */
    private void join(Engines engines, WalIdentity identity, EtcdPosition position) throws IOException {
        try (StagedMember made = StagedMember.beside(dir)) {
            LOG.info("joining the imported cluster {}", Long.toHexString(identity.clusterId()));
            createBackend(engines, made);
            new MarkerFiles(dir.disk(), dir.path(Name.UNFINISHED)).remove(Name.NEW_HISTORY.text());
            LogBootstrap.createEmpty(made.wal(), identity);
            commit(made, position);
        }
    }

    private static void createBackend(Engines engines, StagedMember made) throws IOException {
        try {
            engines.open(made.storage()).close();
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private void commit(StagedMember made, EtcdPosition position) throws IOException {
        ImportMarker.write(new MarkerFiles(dir.disk(), made.wal()), position);
        new Swap(dir).commitImport();
    }

    private long copy(SavedState state, StateMachineStorage engine) throws IOException, StorageException {
        AtomicLong step = new AtomicLong();
        long revision = state.fill(engine, 0, left -> {
            if (step.getAndSet(left >> PROGRESS_SHIFT) != left >> PROGRESS_SHIFT) {
                LOG.info("importing etcd's data: {} MiB left", left >> 20);
            }
        });
        Preflight.checkQuota(config, VerifiedStorage.rowBytes(engine));
        return revision;
    }
}
