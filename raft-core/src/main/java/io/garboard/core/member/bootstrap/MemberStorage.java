package io.garboard.core.member.bootstrap;

import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Engines;
import io.garboard.core.datadir.Markers;
import io.garboard.core.datadir.Name;
import io.garboard.core.snapshot.EngineInstaller;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.wal.WalIdentity;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The engine that a member starts with, and the installer that can replace it. */
public final class MemberStorage {

    private static final Logger LOG = LoggerFactory.getLogger(MemberStorage.class);

    private final StateMachineStorage engine;
    private final @Nullable EngineInstaller installer;

    private final boolean replacesDamaged;
    private int voters;

    private MemberStorage(StateMachineStorage engine, @Nullable EngineInstaller installer) {
        this.engine = engine;
        this.installer = installer;

        this.replacesDamaged = installer != null && installer.isRebuilding();
    }

    /**
     * An engine that is never replaced: the member neither sends nor receives snapshots. For a single member, and
     * tests.
     */
    public static MemberStorage of(StateMachineStorage engine) {
        return new MemberStorage(engine, null);
    }

    /**
     * Opens the engine in use.
     *
     * @param verify whether the start reads every row, and so finds the corrupt ones
     */
    public static MemberStorage open(DataDir dir, Engines engines, boolean verify)
            throws StorageException, IOException {
        EngineInstaller installer = new EngineInstaller(dir, engines);
        StateMachineStorage engine = installer.open();
        try {
            if (verify || dir.has(Name.VERIFY)) {
                LocalRows.delete(engine);
                dir.markers().set(Markers.Flag.VERIFY, false);
            }
        } catch (IOException e) {
            engine.close();
            throw e;
        }
        return new MemberStorage(engine, installer);
    }

    /**
     * Records whether there are other voters. A rebuild also passes through a count of one, so that counts only after a
     * decrease.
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

    /** Whether another voter has the data, so that the next start can rebuild a corrupt engine. Any thread. */
    public boolean isReplaceable() {
        return installer != null && installer.isReplaceable();
    }

    /** Whether this start began or resumed a rebuild. Stays true after the rebuild completes. */
    public boolean replacesDamaged() {
        return replacesDamaged;
    }

    /**
     * Records a failure for the next start. Damage is final, since a later scan may not meet it. After an I/O error that start
     * reads every row: such an error can hit all members at once, and they must not all discard their engines. Any thread.
     */
    public void failed(Throwable failure) {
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

    /** The member has left its cluster, so nobody will supply what a repair has set aside: those copies stay. */
    public void forced() throws IOException {
        if (installer != null) {
            installer.dir().markers().clearRepairs();
        }
    }

    /** Checks that the engine and this WAL belong together. */
    public void bind(Markers.Wal wal, WalIdentity owner, RandomGenerator random) throws IOException, StorageException {
        String id = WalBinding.check(engine, wal, owner, random);
        if (installer != null) {
            installer.setWalId(id);
        }
    }

    /** Only for an engine that was not passed to a member, which would close it itself. */
    public void close() throws StorageException {
        engine.close();
    }

    public StateMachineStorage engine() {
        return engine;
    }

    /** Null if this member neither sends nor receives snapshots. */
    public @Nullable EngineInstaller installer() {
        return installer;
    }
}
