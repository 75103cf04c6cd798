package io.garboard.server.wiring;

import io.garboard.core.backup.SavedState;
import io.garboard.core.backup.StoppedEtcd;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Engines;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.storage.VerifiedStorage;
import io.garboard.core.wal.WalIdentity;
import io.garboard.server.config.ServerConfig;
import io.garboard.server.launch.DataDirectory;
import io.garboard.server.launch.StagedMember;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replaces the data directory of a stopped single-member etcd with a Garboard member of the same ids. */
final class EtcdImport {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdImport.class);
    private static final int PROGRESS_SHIFT = 28;

    private final ServerConfig config;
    private final Path root;
    private final Path member;
    private final DataDir dir;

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

    /** After {@link #check}. */
    @SuppressWarnings("try") // the lock is only held
    void run(Engines engines) throws IOException {
        WalIdentity identity = StoppedEtcd.identity(root);
        ClusterMember self = soleMember(identity);
        try (SavedState state = SavedState.open(root, true);
                Closeable lock = StoppedEtcd.lock(root);
                StagedMember made = StagedMember.beside(dir)) {
            LOG.info("importing etcd's data in {}", root);
            var unused = state.check();
            long revision = Restoration.fill(engines, made, (engine, work) -> copy(state, engine));
            LogBootstrap.create(made.wal(), identity, List.of(self));
            new Swap(dir).commitImport();
            LOG.info("imported etcd's data: revision={}", revision);
        }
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

    private ClusterMember soleMember(WalIdentity identity) throws IOException {
        List<ClusterMember> members = StoppedEtcd.members(root);
        if (members.size() > 1) {
            throw new IOException(
                    root + " belongs to an etcd cluster of " + members.size()
                            + " members, and etcd and Garboard members cannot mix."
                            + " Start etcd on it again, and move the cluster with garboard migrate --from ETCD-CLIENT-URL --save FILE (see migration.md)");
        }
        if (members.isEmpty() || members.get(0).id() != identity.memberId()) {
            // An etcd that was killed early has not stored its own entry yet, and that error has the better advice.
            SavedState.open(root, true).close();
            throw new IOException("the etcd in " + root
                    + " is not listed as a member in its own database, so its data may be stale:"
                    + " restore a snapshot of the cluster with garboard snapshot restore");
        }
        return members.get(0);
    }
}
