package io.garboard.simulation;

import io.garboard.core.peer.PeerDirectory;
import io.garboard.core.peer.PeerHandler;
import io.garboard.migration.RemoteCluster;
import java.io.IOException;
import java.util.List;

/** {@code GET /members} for a member that is starting. It takes no virtual time. */
record SimulatedDirectory(Simulation simulation, SimulatedMember caller) implements PeerDirectory {

    /** No peer is reachable, or the one that answered does not know the caller yet. */
    static final class NoResponse extends IOException {
        private static final long serialVersionUID = 1L;
    }

    @Override
    public RemoteCluster ask(List<String> peerUrls, long timeoutMillisEach) throws IOException {
        int first = caller.random.nextInt(peerUrls.size());
        for (int i = 0; i < peerUrls.size(); i++) {
            long id = simulation.memberSettings.idOf(peerUrls.get((first + i) % peerUrls.size()));
            MemberLife life = simulation.lifeOf(id);
            PeerHandler handler = life == null ? null : life.peers().handler();
            if (handler != null && isReachable(id)) {
                return new RemoteCluster(MemberSettings.CLUSTER_ID, handler.clusterMembers(), handler.progress());
            }
        }
        throw new NoResponse();
    }

    private boolean isReachable(long id) {
        return !simulation.network.isCut(caller.id, id)
                && !simulation.network.isCut(id, caller.id)
                && simulation.member(id).pausedUntilNanos <= simulation.schedule.nowNanos();
    }
}
