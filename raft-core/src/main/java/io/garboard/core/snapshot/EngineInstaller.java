package io.garboard.core.snapshot;

import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Engines;
import io.garboard.core.datadir.InstallMarker;
import io.garboard.core.datadir.Markers;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.BufferedStorage.EngineReplacement;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A running member's use of {@link Swap}: installs the engines that are built from snapshots, and ends repairs. Any thread.
 *
 * <p>From the swap until the WAL is reset, the engine is ahead of the WAL, and the install is {@link #unfinished}. No further
 * engine may be built meanwhile: a start would take it for complete.
 */
public final class EngineInstaller {

    private final DataDir dir;
    private final Engines engines;
    private final Swap swap;
    private volatile @Nullable AppliedPosition unfinished;
    private volatile boolean rebuilding;
    private volatile boolean repairing;
    private volatile boolean replaceable;
    private volatile String walId = "";

    /** No swap may be {@linkplain Swap#interrupted interrupted}. */
    public EngineInstaller(DataDir dir, Engines engines) throws IOException {
        this.dir = dir;
        this.engines = engines;
        this.swap = new Swap(dir);
        this.unfinished = InstallMarker.read(dir);
        this.replaceable = dir.has(Name.REPLACEABLE);
        this.rebuilding = dir.has(Name.REBUILD);
        this.repairing = rebuilding || dir.markers().hasRepairs();
    }

    public DataDir dir() {
        return dir;
    }

    /** Where snapshot files are. */
    public Path directory() {
        return dir.path(Name.SNAP);
    }

    /** Opens the engine in use. */
    public StateMachineStorage open() throws StorageException {
        return engines.open(dir.path(Name.STORAGE));
    }

    /** Opens an empty engine for a snapshot. */
    StateMachineStorage openNext() throws IOException, StorageException {
        discardNext();
        return engines.open(dir.path(Name.NEXT));
    }

    void discardNext() throws IOException {
        swap.discard(dir.path(Name.NEXT));
    }

    /** The engines that are built from snapshots from now on belong to this WAL. */
    public void setWalId(String id) {
        walId = id;
    }

    String walId() {
        return walId;
    }

    /** Whether another voter has the data too, so that a corrupt engine may be rebuilt. */
    public boolean isReplaceable() {
        return replaceable;
    }

    /** Durable when it returns. */
    public void setReplaceable(boolean on) throws IOException {
        if (on && !replaceable) {
            dir.markers().set(Markers.Flag.REPLACEABLE, true);
        } else if (!on && replaceable) {
            dir.markers().set(Markers.Flag.REPLACEABLE, false);
        }
        replaceable = on;
    }

    /** Whether the engine in use does not have everything yet that the quarantined one had. */
    public boolean isRebuilding() {
        return rebuilding;
    }

    /** Keeps a copy of the WAL, which is about to lose entries. It stays: if every member has lost them, the cluster goes on without. */
    void keepWal() throws IOException {
        var unused = swap.copyWal(false);
    }

    /** The marker makes every later run report that writes may be missing, until the copy is deleted. */
    void keepOutrunWal() throws IOException {
        swap.copyWal(false).markers().set(Markers.Flag.OUTRUN, true);
    }

    /** The member's durable state has everything that it had before any repair. */
    void whole() throws IOException {
        if (repairing) {
            swap.repaired();
            rebuilding = false;
            repairing = false;
        }
    }

    /** The position of a snapshot that is installed, and that the WAL may not begin after yet; null if there is none. */
    public @Nullable AppliedPosition unfinished() {
        return unfinished;
    }

    /** For {@link io.garboard.core.storage.BufferedStorage#replaceEngine}. */
    EngineReplacement replacementAt(AppliedPosition position) {
        return old -> {
            try {
                old.close();
                swap.commitSnapshot(position);
                StateMachineStorage opened = openAt(position);
                unfinished = position;
                return opened;
            } catch (IOException e) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        "failed to move the snapshot into place: " + e + "; restart to resume",
                        e);
            }
        };
    }

    private StateMachineStorage openAt(AppliedPosition position) throws StorageException {
        StateMachineStorage engine = open();
        boolean right = false;
        try (ReadView view = engine.openReadView()) {
            AppliedPosition found = AppliedPosition.of(view);
            if (!found.equals(position)) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        "the new backend is at " + found + " (expected: " + position + ")");
            }
            right = true;
            return engine;
        } finally {
            if (!right) {
                engine.close();
            }
        }
    }

    /**
     * Deletes the previous engine once the WAL is reset. May take a while; not on the apply loop.
     *
     * @param logFirstIndex where the WAL begins, durably
     * @return whether no install is unfinished any more
     */
    boolean finish(long logFirstIndex) throws IOException {
        AppliedPosition last = unfinished;
        if (last != null && logFirstIndex > last.index()) {
            swap.snapshotIsInWal();
            unfinished = null;
        }
        return unfinished == null;
    }
}
