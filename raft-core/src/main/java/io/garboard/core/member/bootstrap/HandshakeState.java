package io.garboard.core.member.bootstrap;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.Markers;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.membership.ClusterOrigin;
import io.garboard.core.raft.LogPosition;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The facts that the peer handshake checks: the data's origin (its bootstrap or restore), and which members have ever
 * started. Both are replicated state, but a crash or a rebuild can roll the backend back, so they are also recorded in
 * the WAL directory as soon as they are applied.
 *
 * <p>Written by the apply loop, read by any thread.
 */
public final class HandshakeState {

    private final Markers.Wal markers;
    private final ClusterMembership cluster;
    private final Set<Long> started = ConcurrentHashMap.newKeySet();
    private final @Nullable LogPosition imported;
    private volatile ClusterOrigin origin = ClusterOrigin.UNKNOWN;

    /** @throws IOException if the backend and the WAL come from different bootstraps or restores */
    public HandshakeState(Markers.Wal markers, ClusterMembership cluster) throws IOException {
        this.markers = markers;
        this.cluster = cluster;
        imported = markers.imported();
        started.addAll(markers.started());
        origin = markers.origin();
        if (origin.conflictsWith(cluster.origin())) {
            throw WalBinding.mismatch(markers);
        }
    }

    /** Writes markers for any newly applied origin and started members. They are durable on return. */
    public void record() throws IOException {
        ClusterOrigin applied = origin();
        if (!applied.equals(origin)) {
            markers.addOrigin(applied);
            origin = applied;
        }
        for (ClusterMember member : cluster.members()) {
            long id = member.id();
            if (member.isStarted() && !started.contains(id)) {
                markers.addStarted(id);
                started.add(id);
            }
        }
    }

    public ClusterOrigin origin() {
        return origin.or(cluster.origin());
    }

    /** Returns the position at which the imported etcd log ended, or null if the member took part in no import. */
    public @Nullable LogPosition imported() {
        return imported;
    }

    public boolean isStarted(long memberId) {
        ClusterMember member = cluster.member(memberId);
        return (member != null && member.isStarted()) || started.contains(memberId);
    }
}
