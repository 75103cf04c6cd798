package io.garboard.core.member;

import io.garboard.core.datadir.Exclusion;
import io.garboard.core.datadir.Markers;
import io.garboard.core.member.state.RemovalListener;
import io.garboard.core.member.state.Scheduler;
import io.garboard.core.membership.ClusterMembership;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this member must leave its cluster, logs the reason once, and stops the member. Thread-safe.
 *
 * <p>Unless no members remain, a removed member stops only when a peer reports the removal. After a power loss the
 * others may not know that the removal was committed, and need this member's vote to find out.
 */
final class MemberRemoval {

    private static final Logger LOG = LoggerFactory.getLogger(MemberRemoval.class);

    /** The delay before a removed member stops, so that its last acknowledgement and commit index reach its peers. */
    private static final long DELAY_MILLIS = 1_000;

    private static final String REMOVED = "the member has been permanently removed from the cluster: member ";

    private final long memberId;
    private final ClusterMembership cluster;
    private final Markers.Wal markers;
    private final Scheduler scheduler;
    private final RemovalListener listener;
    private final AtomicBoolean logged = new AtomicBoolean();
    private final AtomicBoolean stopping = new AtomicBoolean();

    MemberRemoval(
            long memberId,
            ClusterMembership cluster,
            Markers.Wal markers,
            Scheduler scheduler,
            RemovalListener listener) {
        this.markers = markers;
        this.memberId = memberId;
        this.cluster = cluster;
        this.scheduler = scheduler;
        this.listener = listener;
    }

    /** If this member was removed, logs that, and stops the member if no others remain. Call on membership changes. */
    void check() {
        if (cluster.isRemoved(memberId)) {
            String reason = removed("the removal is in the Raft log");
            logOnce(reason);
            if (cluster.members().isEmpty()) {
                stop(reason, DELAY_MILLIS);
            }
        }
    }

    void reportedBy(long otherId) {
        String reason = removed("reported by member " + Long.toHexString(otherId));
        logOnce(reason);
        stop(reason, DELAY_MILLIS);
    }

    private String removed(String how) {
        return REMOVED + Long.toHexString(memberId) + ", " + how;
    }

    /** Stops this member at once, because a peer reports that it has lost its data. It must not vote again. */
    void lostData(long otherId) {
        String id = Long.toHexString(memberId);
        String reason = "member " + id + " has run before, but has lost its data, according to member "
                + Long.toHexString(otherId)
                + ": writes that it had acknowledged could be lost if it voted again. Remove it from"
                + " the cluster (etcdctl member remove " + id + ") and add it again";
        Exclusion.LOST_DATA.record(markers, memberId);
        logOnce(reason);
        stop(reason, 0);
    }

    /**
     * Stops this member at once, because it bootstrapped a new cluster although a running one lists its peer URL.
     * Clients must not mistake its data for that cluster's.
     *
     * @param unused whether no client has written a key
     */
    void claimed(boolean unused) {
        if (!stopping.get()) {
            Exclusion.CLAIMED.record(markers, memberId);
            try {
                markers.setUnused(unused);
            } catch (IOException e) {
                LOG.warn("cannot record that this member has no keys, so it will wait for a decision", e);
            }
            String reason = Exclusion.CLAIMED.reason(memberId);
            logOnce(reason);
            stop(reason, 0);
        }
    }

    private void logOnce(String reason) {
        if (logged.compareAndSet(false, true)) {
            LOG.error("{}", reason);
        }
    }

    private void stop(String reason, long delayMillis) {
        if (stopping.compareAndSet(false, true)) {
            scheduler.after(delayMillis, () -> listener.removed(reason));
        }
    }
}
