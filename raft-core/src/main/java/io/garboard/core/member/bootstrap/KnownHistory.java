package io.garboard.core.member.bootstrap;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.Name;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.membership.HistoryOrigin;
import io.garboard.core.peer.wire.EtcdPosition;
import io.garboard.core.wal.MarkerFiles;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What the peer handshake relies on: where this history began, and which members have run. Both are replicated state, but a
 * crash or a rebuild sets the engine back, so they are also recorded beside the WAL as soon as they are applied.
 *
 * <p>Written by the apply loop, read by any thread.
 */
public final class KnownHistory {

    private static final String STARTED = Name.STARTED.text();
    private static final String ORIGIN = Name.ORIGIN.text();

    private final MarkerFiles markers;
    private final ClusterMembership cluster;
    private final Set<String> started = ConcurrentHashMap.newKeySet();
    private final @Nullable EtcdPosition imported;
    private volatile HistoryOrigin origin = HistoryOrigin.UNKNOWN;

    /** @throws IOException if the engine and the WAL belong to different histories */
    public KnownHistory(MarkerFiles markers, ClusterMembership cluster) throws IOException {
        this.markers = markers;
        this.cluster = cluster;
        imported = ImportMarker.read(markers);
        started.addAll(markers.suffixes(STARTED));
        origin = markers.suffixes(ORIGIN).stream()
                .map(HistoryOrigin::parse)
                .reduce(HistoryOrigin.UNKNOWN, HistoryOrigin::or);
        if (origin.conflictsWith(cluster.origin())) {
            throw WalBinding.mismatch(markers);
        }
    }

    /** For a directory in which a new WAL begins. */
    static void clear(MarkerFiles markers) throws IOException {
        markers.removeAll(STARTED);
        markers.removeAll(ORIGIN);
        markers.removeAll(Name.IMPORTED_AT.text());
    }

    /** Records what has been applied since the last call; durable when it returns. */
    public void record() throws IOException {
        HistoryOrigin applied = origin();
        if (!applied.equals(origin)) {
            markers.add(ORIGIN + applied);
            origin = applied;
        }
        for (ClusterMember member : cluster.members()) {
            String id = Long.toHexString(member.id());
            if (member.isStarted() && !started.contains(id)) {
                markers.add(STARTED + id);
                started.add(id);
            }
        }
    }

    public HistoryOrigin origin() {
        return origin.or(cluster.origin());
    }

    /** Null unless this member has taken part in an import. */
    public @Nullable EtcdPosition imported() {
        return imported;
    }

    public boolean isStarted(long memberId) {
        ClusterMember member = cluster.member(memberId);
        return (member != null && member.isStarted()) || started.contains(Long.toHexString(memberId));
    }
}
