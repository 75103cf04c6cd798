package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.datadir.DataDir;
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
 * A member's part of a restore before anybody stops. The founder stages the restored backend, and each member checks that it has
 * the keys and the disk space for it. Confined to one thread, except where noted.
 */
public final class RestorePreparation {

    /** The old WAL is kept, and the new one has a segment in use and one ahead. */
    private static final long WAL_BYTES = 128L << 20;

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** Attempts that keep failing take at most a fifth of the time. */
    private static final int PAUSE_FACTOR = 4;

    private final String name;
    private final DataDir dir;
    private final Backups backups;
    private final LongSupplier nanoClock;

    private ClusterGoal.@Nullable Restore setting;
    private boolean founds;
    private @Nullable StagedRestore staged;
    /** What the founder last announced for this setting. It announces nothing once it has restarted. */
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

    /** The fields of the member's status that say what it is prepared for. Any thread. */
    public ManagedStatus announced() {
        return announced;
    }

    /** The ID is not enough: a corrected setting reaches the members at different times. */
    public static boolean isPreparedFor(ClusterGoal.Restore restore, ManagedStatus peer) {
        return peer.getRestoreId().equals(restore.id())
                && (peer.getRestoreValues().isEmpty()
                        || peer.getRestoreValues().equals(restore.values().marker()));
    }

    private static ManagedStatus.Builder announcement(ClusterGoal.Restore restore) {
        return ManagedStatus.newBuilder()
                .setRestoreId(restore.id())
                .setRestoreValues(restore.values().marker());
    }

    public boolean isPrepared() {
        return !announced.getRestoreId().isEmpty();
    }

    /** Takes the present setting, null for none, and drops what was prepared for another. */
    public void follow(ClusterGoal.@Nullable Restore present, ClusterGoal goal) throws IOException {
        boolean isFounder = goal.founder().getName().equals(name);
        if (Objects.equals(present, setting) && isFounder == founds) {
            return;
        }
        if (present != null
                && dir.markers().switches().contains(present.values().marker())) {
            announced = announcement(present).build();
        } else {
            cancel();
        }
        setting = present;
        offered = StagedRestore.getDefaultInstance();
        founds = isFounder;
        failure = null;
    }

    public void cancel() throws IOException {
        announced = ManagedStatus.getDefaultInstance();
        staged = null;
        new Swap(dir).cancelRestore();
    }

    /**
     * Returns why the member is not prepared; null once it is. Blocks while the founder stages.
     *
     * @param checksSpace false if nobody serves, so that trying costs nothing
     */
    public @Nullable Waiting prepare(ClusterGoal goal, Survey peers, String backend, boolean checksSpace)
            throws IOException {
        ClusterGoal.Restore restore = Objects.requireNonNull(setting);
        long began = nanoClock.getAsLong();
        if (failure != null && began - retryNanos < 0) {
            return failure;
        }
        try {
            if (staged == null && founds) {
                staged = backups.stage(restore, backend);
            } else if (!founds) {
                ManagedStatus founder = peers.of(goal.founder());
                if (founder != null && isPreparedFor(restore, founder)) {
                    offered = founder.hasStagedRestore() ? founder.getStagedRestore() : offered;
                } else if (staged == null && founder == null) {
                    return waits(
                                    restore,
                                    "the first member of the list stages it, but " + peers.silence(goal.founder()))
                            .then(Action.LIST_THE_REST);
                } else if (staged == null) {
                    return waits(restore, goal.founder().getName() + " has not staged it with these values yet")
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
            failure = waits(restore, String.valueOf(e.getMessage()));
            retryNanos = now + Math.max(RETRY_NANOS, PAUSE_FACTOR * (now - began));
            cancel();
        }
        return failure;
    }

    static Waiting waits(ClusterGoal.Restore restore, String cause) {
        return new Waiting(Waiting.Reason.RESTORE, "restore " + restore.id() + " waits: " + cause);
    }

    private void checkSpace(long sizeBytes, ClusterGoal goal) throws IOException {
        long transferBytes = !founds
                ? SnapshotSpace.toReceive(sizeBytes)
                : goal.members().size() > 1 ? SnapshotSpace.toSend(sizeBytes) : 0;
        require(dir.path(Name.MEMBER), WAL_BYTES + transferBytes);
        require(dir.wal(), WAL_BYTES);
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
