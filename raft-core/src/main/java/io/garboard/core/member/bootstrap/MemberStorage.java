package io.garboard.core.member.bootstrap;

import io.garboard.core.snapshot.EngineInstaller;
import io.garboard.core.snapshot.EngineSlots;
import io.garboard.core.storage.ChecksummedStorage.DamagedRow;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.storage.VerifiedStorage;
import io.garboard.core.wal.Disk;
import io.garboard.core.wal.MarkerFiles;
import io.garboard.core.wal.WalIdentity;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The engine that a member starts with, and the installer that can replace it. */
public final class MemberStorage {

    private static final Logger LOG = LoggerFactory.getLogger(MemberStorage.class);

    private final StateMachineStorage engine;
    private final @Nullable EngineInstaller installer;
    private final boolean dropsDamagedRows;
    private final boolean replacesDamaged;
    private int voters;

    private MemberStorage(StateMachineStorage engine, @Nullable EngineInstaller installer, boolean dropsDamagedRows) {
        this.engine = engine;
        this.installer = installer;
        this.dropsDamagedRows = dropsDamagedRows;
        this.replacesDamaged = installer != null && installer.isRebuilding();
    }

    /**
     * An engine that is never replaced: the member neither sends nor receives snapshots. For a single member, and
     * tests.
     */
    public static MemberStorage of(StateMachineStorage engine) {
        return new MemberStorage(engine, null, false);
    }

    /**
     * Recovers from an interrupted engine swap and opens the current engine. A corrupt one is replaced with an empty
     * one if other voters have the data.
     *
     * @param directory the snapshot directory, which must exist
     * @param dropDamagedRows whether a sole voter drops corrupt rows rather than fail to start
     */
    public static MemberStorage open(EngineSlots engines, Disk disk, Path directory, boolean dropDamagedRows)
            throws StorageException, IOException {
        EngineInstaller installer = new EngineInstaller(engines, disk, directory);
        installer.recover();
        if (installer.isCorrupt()) {
            return rebuilt(
                    installer, dropDamagedRows, StorageException.damage("an earlier run found corruption in it"));
        }
        try {
            StateMachineStorage engine = installer.open();
            if (dropDamagedRows || installer.mustVerify()) {
                // Makes startup read every row, and so find the corrupt ones.
                LocalRows.delete(engine);
                installer.setMustVerify(false);
            }
            return new MemberStorage(engine, installer, dropDamagedRows);
        } catch (StorageException damage) {
            return rebuilt(installer, dropDamagedRows, damage);
        }
    }

    /**
     * Replaces an unreadable engine, already closed, with an empty one if other voters have the data. Otherwise reopens
     * it without its corrupt rows.
     *
     * @throws StorageException if there is no other voter and rows may not be dropped
     */
    public MemberStorage rebuild(StorageException damage) throws StorageException, IOException {
        if (installer == null) {
            throw damage;
        }
        return rebuilt(installer, dropsDamagedRows, damage);
    }

    private static MemberStorage rebuilt(EngineInstaller slots, boolean dropDamagedRows, StorageException damage)
            throws StorageException, IOException {
        if (!damage.isDamage()) {
            throw damage;
        }
        if (!slots.isReplaceable()) {
            return new MemberStorage(withoutDamagedRows(slots, dropDamagedRows, damage), slots, false);
        }
        LOG.error(
                "the storage engine is corrupt, check the disk: {}. It is quarantined and will be"
                        + " rebuilt from the other members",
                damage.getMessage());
        slots.putAside();
        return new MemberStorage(slots.open(), slots, false);
    }

    private static StateMachineStorage withoutDamagedRows(
            EngineInstaller slots, boolean dropDamagedRows, StorageException damage)
            throws StorageException, IOException {
        StateMachineStorage reopened = slots.open();
        boolean done = false;
        try {
            List<DamagedRow> rows = reopened instanceof VerifiedStorage verified ? verified.damagedRows() : List.of();
            if (rows.isEmpty() && !damage.isDamage()) {
                throw damage;
            }
            String text = rows.isEmpty()
                    ? "the storage engine may lack rows: " + damage.getMessage()
                    : DamagedRows.describe(rows);
            if (!dropDamagedRows) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        text + ". Check the disk, and restore a backup; or start once with --drop-damaged-rows to"
                                + " continue without them: an older value of the same key may reappear",
                        damage);
            }
            LOG.error("{}: dropped because --drop-damaged-rows is set", text);
            LocalRows.delete(reopened);
            if (reopened instanceof VerifiedStorage verified) {
                verified.drop(rows);
            }
            slots.setCorrupt(false);
            done = true;
            return reopened;
        } finally {
            if (!done) {
                reopened.close();
            }
        }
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
                    if (e.isDamage()) {
                        installer.setCorrupt(true);
                    } else {
                        installer.setMustVerify(true);
                    }
                } catch (IOException unwritable) {
                    failure.addSuppressed(unwritable);
                }
                return;
            }
        }
    }

    /** Checks that the engine and this WAL belong together. */
    public void bind(MarkerFiles wal, WalIdentity owner, RandomGenerator random) throws IOException, StorageException {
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
