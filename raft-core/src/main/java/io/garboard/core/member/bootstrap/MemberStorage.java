package io.garboard.core.member.bootstrap;

import io.garboard.core.datadir.BackendOpener;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Markers;
import io.garboard.core.datadir.Name;
import io.garboard.core.snapshot.BackendInstaller;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.wal.WalIdentity;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The backend that a member starts with, and the installer that can replace it. */
public final class MemberStorage {

    private static final Logger LOG = LoggerFactory.getLogger(MemberStorage.class);

    private final StateMachineStorage backend;
    private final @Nullable BackendInstaller installer;

    private final boolean replacesCorrupt;
    private int voters;

    private MemberStorage(StateMachineStorage backend, @Nullable BackendInstaller installer) {
        this.backend = backend;
        this.installer = installer;

        this.replacesCorrupt = installer != null && installer.isRebuilding();
    }

    /** Wraps a backend that is never replaced, so the member exchanges no snapshots. For one member, and tests. */
    public static MemberStorage of(StateMachineStorage backend) {
        return new MemberStorage(backend, null);
    }

    /** Opens the live backend. With {@code verify}, this start reads every row, and so finds corrupt ones. */
    public static MemberStorage open(DataDir dir, BackendOpener opener, boolean verify)
            throws StorageException, IOException {
        BackendInstaller installer = new BackendInstaller(dir, opener);
        StateMachineStorage backend = installer.open();
        try {
            if (verify || dir.has(Name.VERIFY)) {
                LocalRows.delete(backend);
                dir.markers().set(Markers.Flag.VERIFY, false);
            }
        } catch (IOException e) {
            backend.close();
            throw e;
        }
        return new MemberStorage(backend, installer);
    }

    /**
     * Records on disk whether another voter exists from which a corrupt backend could be rebuilt. A single voter is
     * recorded only after the count has dropped, because replaying the log from its start also begins with one voter.
     */
    public void voters(int count) {
        if (installer != null && (count > 1 || count < voters)) {
            try {
                installer.setReplaceable(count > 1);
            } catch (IOException e) {
                LOG.warn("failed to record that the cluster has {} voters: {}", count, e.toString());
            }
        }
        voters = count;
    }

    /** Returns whether another voter exists, from which a corrupt backend could be rebuilt. Thread-safe. */
    public boolean isReplaceable() {
        return installer != null && installer.isReplaceable();
    }

    /** Returns whether this start began or resumed rebuilding a corrupt backend. Stays true after the rebuild. */
    public boolean replacesCorrupt() {
        return replacesCorrupt;
    }

    /**
     * If the failure is a CORRUPT storage error, writes a marker for the next start. Proven corruption marks the
     * backend as corrupt, since a later scan may miss it. A mere I/O error only makes that start verify every row: such
     * an error can hit all members at once, and they must not all discard their backends. Thread-safe.
     */
    public void recordFailure(Throwable failure) {
        for (Throwable cause = failure; installer != null && cause != null; cause = cause.getCause()) {
            if (cause instanceof StorageException e && e.kind() == StorageException.Kind.CORRUPT) {
                try {
                    installer.dir().markers().set(e.isDamage() ? Markers.Flag.CORRUPT : Markers.Flag.VERIFY, true);
                } catch (IOException unwritable) {
                    failure.addSuppressed(unwritable);
                }
                return;
            }
        }
    }

    /**
     * Prevents the automatic deletion of the data that unfinished repairs have set aside. Call after
     * {@code --force-new-cluster}, which leaves no peer to supply that data.
     */
    public void keepRepairCopies() throws IOException {
        if (installer != null) {
            installer.dir().markers().clearRepairs();
        }
    }

    /** Checks that the backend and the WAL belong together, and gives them a shared id if they have none. */
    public void bind(Markers.Wal wal, WalIdentity owner, RandomGenerator random) throws IOException, StorageException {
        String id = WalBinding.check(backend, wal, owner, random);
        if (installer != null) {
            installer.setWalId(id);
        }
    }

    /** Closes the backend. Call only if it was not passed to a member, which closes it itself. */
    public void close() throws StorageException {
        backend.close();
    }

    public StateMachineStorage backend() {
        return backend;
    }

    /** Returns the snapshot installer, or null if this member neither sends nor receives snapshots. */
    public @Nullable BackendInstaller installer() {
        return installer;
    }
}
