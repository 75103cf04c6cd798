package io.garboard.lifecycle.selfmanaged;

import io.garboard.config.ErrorText;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.DiskReserve;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.StagedRestore;
import io.garboard.core.snapshot.SnapshotSpace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a restore before any member stops. The first listed member stages the restored backend, and each member
 * checks that it has the keys and the disk space for it. Confined to one thread, except where noted.
 */
public final class RestorePreparation {

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** The minimum pause after a failed attempt, as a multiple of its duration. It caps retries at 20% of the time. */
    private static final int PAUSE_FACTOR = 4;

    private final String name;
    private final DataDir dir;
    private final Backups backups;
    private final LongSupplier nanoClock;

    private ClusterGoal.@Nullable Restore setting;
    private boolean isStagingMember;
    private @Nullable StagedRestore staged;
    /** The staged restore as the first member last announced it. Cached, since it stops announcing on a restart. */
    private StagedRestore offered = StagedRestore.getDefaultInstance();

    private @Nullable Waiting failure;
    private long retryNanos;
    private volatile ManagedStatus announced = ManagedStatus.getDefaultInstance();

    public RestorePreparation(String name, DataDir dir, Backups backups, LongSupplier nanoClock) {
        this.name = name;
        this.dir = dir;
        this.backups = backups;
        this.nanoClock = nanoClock;
    }

    /** Returns the status fields that tell the peers which restore this member is prepared for. Thread-safe. */
    public ManagedStatus announced() {
        return announced;
    }

    /** Whether the peer has prepared this restore. Compares the values too, as a corrected setting may keep its id. */
    public static boolean isPreparedFor(ClusterGoal.Restore restore, ManagedStatus peer) {
        return peer.getRestoreId().equals(restore.id())
                && peer.getRestoreValues().equals(restore.values().marker());
    }

    private static ManagedStatus.Builder announcement(ClusterGoal.Restore restore) {
        return ManagedStatus.newBuilder()
                .setRestoreId(restore.id())
                .setRestoreValues(restore.values().marker());
    }

    public boolean isPrepared() {
        return !announced.getRestoreId().isEmpty();
    }

    /** Switches to the current restore setting (null for none), and discards the preparation for any other. */
    public void updateSetting(ClusterGoal.@Nullable Restore present, ClusterGoal goal) throws IOException {
        boolean isFirstMember = goal.firstMember().getName().equals(name);
        if (Objects.equals(present, setting) && isFirstMember == isStagingMember) {
            return;
        }
        if (present != null && present.values().isIn(dir.markers().switches())) {
            announced = announcement(present).build();
        } else {
            cancel();
        }
        setting = present;
        offered = StagedRestore.getDefaultInstance();
        isStagingMember = isFirstMember;
        failure = null;
    }

    public void cancel() throws IOException {
        announced = ManagedStatus.getDefaultInstance();
        staged = null;
        new Swap(dir).cancelRestore();
    }

    /**
     * Prepares this member, and returns null on success, or else the obstacle. Blocks while it stages the backend.
     *
     * @param checksSpace whether to check the disk space; false if no member can serve, so a failure costs nothing
     */
    public @Nullable Waiting prepare(ClusterGoal goal, Survey peers, String backend, boolean checksSpace)
            throws IOException {
        ClusterGoal.Restore restore = Objects.requireNonNull(setting);
        long began = nanoClock.getAsLong();
        if (failure != null && began - retryNanos < 0) {
            return failure;
        }
        try {
            if (staged == null && isStagingMember) {
                staged = backups.stage(restore, backend);
            } else if (!isStagingMember) {
                ManagedStatus firstStatus = peers.of(goal.firstMember());
                if (firstStatus != null && isPreparedFor(restore, firstStatus)) {
                    offered = firstStatus.hasStagedRestore() ? firstStatus.getStagedRestore() : offered;
                } else if (staged == null && firstStatus == null) {
                    return waits(
                                    restore,
                                    "the first member of the list stages it, but "
                                            + peers.noResponseReason(goal.firstMember()))
                            .then(Action.LIST_THE_REST);
                } else if (staged == null) {
                    return waits(restore, goal.firstMember().getName() + " has not staged it with these values yet")
                            .then(Action.SAME_SETTING);
                }
                if (!offered.equals(staged)) {
                    backups.checkKeys(offered);
                    staged = offered;
                }
            }
            StagedRestore state = Objects.requireNonNull(staged);
            if (checksSpace) {
                checkSpace(state.getSizeBytes(), goal);
            }
            announced = announcement(restore).setStagedRestore(state).build();
            failure = null;
        } catch (IOException e) {
            long now = nanoClock.getAsLong();
            failure = waits(restore, ErrorText.of(e));
            retryNanos = now + Math.max(RETRY_NANOS, PAUSE_FACTOR * (now - began));
            cancel();
        }
        return failure;
    }

    static Waiting waits(ClusterGoal.Restore restore, String cause) {
        return new Waiting(Waiting.Reason.RESTORE, "restore " + restore.id() + " waits: " + cause);
    }

    private void checkSpace(long sizeBytes, ClusterGoal goal) throws IOException {
        long transferBytes = !isStagingMember
                ? SnapshotSpace.toReceive(sizeBytes)
                : goal.members().size() > 1 ? SnapshotSpace.toSend(sizeBytes) : 0;
        require(dir.path(Name.MEMBER), DiskReserve.RESTORE.bytes() + transferBytes);
        require(dir.wal(), DiskReserve.RESTORE.bytes());
    }

    private void require(Path directory, long neededBytes) throws IOException {
        long missingBytes = neededBytes - dir.disk().usableBytes(directory);
        if (missingBytes > 0) {
            throw new IOException(
                    "not enough disk space in " + directory + ": it needs " + ((missingBytes >> 20) + 1)
                            + " MiB more, since the present data is kept. Enlarge the volume, or move kept copies to another one");
        }
    }

    /** Records that the member stops for the restore, so that its next start does not serve the old data. */
    void beginSwitch() throws IOException {
        dir.markers().addSwitch(Objects.requireNonNull(setting).values().marker());
    }
}
