package io.garboard.core.node;

import io.garboard.core.raft.HardState;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.Ready.SnapshotInstall;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the snapshots being sent to other members, and the snapshot being installed on this one. {@link #sent} is
 * thread-safe; everything else is confined to the Raft loop.
 */
final class NodeSnapshots {

    private static final Logger LOG = LoggerFactory.getLogger(NodeSnapshots.class);

    private final NodeState state;
    private final RaftCore core;
    private final WriteAheadLog log;
    private final WalWriter wal;
    private final SnapshotSender sender;

    /** The members that a snapshot is being sent to. They get no second one until the outcome is reported. */
    private final Set<Long> receivers = new HashSet<>();
    /** Whether each finished transfer delivered its snapshot, by member id, until the Raft loop processes it. */
    private final Map<Long, Boolean> outcomes = new ConcurrentHashMap<>();

    private @Nullable SnapshotInstall installing;

    NodeSnapshots(NodeState state, RaftCore core, WriteAheadLog log, WalWriter wal, SnapshotSender sender) {
        this.wal = wal;
        this.state = state;
        this.core = core;
        this.log = log;
        this.sender = sender;
    }

    void sent(long memberId, boolean delivered) {
        outcomes.put(memberId, delivered);
    }

    boolean hasWork() {
        return !outcomes.isEmpty() || (installing != null && installing.equals(state.installed) && wal.isIdle());
    }

    boolean isInstalling() {
        return installing != null;
    }

    /** Reports finished snapshot transfers and a finished install to the Raft core. */
    void takeOutcomes() throws IOException {
        if (!outcomes.isEmpty()) {
            for (Long memberId : List.copyOf(outcomes.keySet())) {
                Boolean delivered = outcomes.remove(memberId);
                receivers.remove(memberId);
                core.snapshotSent(memberId, delivered != null && delivered);
            }
        }
        SnapshotInstall snapshot = installing;
        if (snapshot != null && snapshot.equals(state.installed) && wal.isIdle()) {
            resetWalAfter(snapshot);
            installing = null;
        }
    }

    /** Resets the WAL to start after the snapshot that the state machine has installed. */
    private void resetWalAfter(SnapshotInstall snapshot) throws IOException {
        HardState known = core.hardState();
        log.reset(
                new LogPosition(snapshot.index(), snapshot.term()),
                new HardState(known.term(), known.votedFor(), snapshot.index(), known.missing()));
        state.firstIndex = log.firstIndex();
        state.lastIndex = log.lastIndex();
        core.snapshotInstalled();
        LOG.info("WAL reset after snapshot: index={} term={}", snapshot.index(), snapshot.term());
    }

    /** Starts sending a snapshot to each of the members that is not already receiving one. */
    void send(List<Long> memberIds) {
        for (Long memberId : memberIds) {
            if (receivers.add(memberId)) {
                // Include the latest membership change, or the receiver might contact the leader at an old address.
                sender.send(memberId, core.term(), Math.max(log.firstIndex() - 1, state.membershipIndex));
            }
        }
    }

    /** Asks the apply loop to install a snapshot after its queued entries. It gets no more entries until then. */
    void install(SnapshotInstall snapshot) {
        installing = snapshot;
        state.toInstall = snapshot;
    }
}
