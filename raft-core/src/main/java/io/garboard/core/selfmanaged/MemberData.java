package io.garboard.core.selfmanaged;

import io.garboard.core.peer.wire.ManagedStatus.State;
import io.garboard.core.wal.MarkerFiles;
import io.garboard.core.wal.WalCorruptException;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Replaces the data in a {@link Volume} so that a crash at any step is neither taken for an empty disk nor for usable data. */
public final class MemberData {

    /** In the root: the old data is being moved. */
    private static final String SETTING_ASIDE = "SETTING-ASIDE";
    /** In the root: the data is new, and nobody relies on it yet. */
    private static final String INCOMPLETE = "INCOMPLETE";

    /** Beside the WAL: the cluster has removed this member, or a restore has replaced the cluster. */
    private static final String OBSOLETE = "obsolete";
    /** Beside the WAL: the member has not served clients yet. */
    private static final String FORMING = "forming";
    /** Beside the WAL: a one-time setting that this data has behind it. */
    private static final String DECIDED = "decided-";

    private final Volume volume;

    public MemberData(Volume volume) {
        this.volume = volume;
    }

    /** Whether only a self-managed start can make sense of the data directory. */
    public static boolean isInterrupted(MarkerFiles root) throws IOException {
        return root.contains(SETTING_ASIDE) || root.contains(INCOMPLETE);
    }

    /** Finishes setting old data aside, and erases new data that is incomplete. */
    public void recover() throws IOException {
        MarkerFiles root = volume.root();
        if (root.contains(SETTING_ASIDE)) {
            volume.setAside();
            root.add(INCOMPLETE);
            root.remove(SETTING_ASIDE);
        }
        if (root.contains(INCOMPLETE)) {
            volume.erase();
        }
    }

    /** Of a member that does not run. Data that was set aside still counts: it may be the last copy. */
    State state() throws IOException {
        if (hasWal()) {
            return isObsolete() ? State.UNUSABLE : State.STOPPED;
        }
        return volume.hasEngine() || volume.hasSetAside() ? State.UNUSABLE : State.EMPTY;
    }

    /** Why {@link #state} is unusable. */
    String finding() throws IOException {
        return hasWal()
                ? "it was removed from its cluster, or replaced by a restore"
                : volume.hasEngine()
                        ? "there is no WAL in " + volume.wal().directory()
                        : "a replacement did not finish; the earlier data directory is in "
                                + volume.root().directory().resolve("set-aside");
    }

    private boolean hasWal() throws IOException {
        return WriteAheadLog.exists(volume.wal().disk(), volume.wal().directory());
    }

    @Nullable
    WalIdentity identity() throws IOException {
        try {
            return WriteAheadLog.identity(volume.wal().disk(), volume.wal().directory());
        } catch (WalCorruptException e) {
            return null;
        }
    }

    /** Makes room for new data. If an earlier replacement did not finish, the data from before it is the one to keep. */
    void reset() throws IOException {
        boolean keep = (hasWal() || volume.hasEngine()) && !volume.hasSetAside();
        volume.root().add(keep ? SETTING_ASIDE : INCOMPLETE);
        recover();
    }

    /** The member runs on the data, and is about to tell the others so. */
    void started(Collection<String> decisions) throws IOException {
        for (String decision : decisions) {
            record(decision);
        }
        if (volume.root().contains(INCOMPLETE)) {
            volume.wal().add(FORMING);
            volume.root().remove(INCOMPLETE);
        }
    }

    boolean isIncomplete() throws IOException {
        return volume.root().contains(INCOMPLETE);
    }

    boolean isForming() throws IOException {
        return volume.wal().contains(FORMING);
    }

    void formed() throws IOException {
        volume.deleteSetAside();
        volume.wal().remove(FORMING);
    }

    public boolean isObsolete() throws IOException {
        return volume.wal().contains(OBSOLETE);
    }

    /** Any thread. */
    public void markObsolete() throws IOException {
        volume.wal().add(OBSOLETE);
    }

    void record(String decision) throws IOException {
        volume.wal().add(DECIDED + decision);
    }

    List<String> decisions() throws IOException {
        return volume.wal().suffixes(DECIDED);
    }
}
