package io.garboard.simulation;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.peer.PeerDirectory.RemoteCluster;
import io.garboard.core.wal.WalIdentity;
import io.garboard.lifecycle.startup.Bootstrap;
import java.io.IOException;
import java.util.List;

/** A member's {@code --initial-cluster*} flags. They are the same at every start. */
record SimulatedFlags(MemberSettings settings, long memberId) implements Bootstrap.InitialFlags {

    @Override
    public boolean joinsExisting() {
        return settings.founders().stream().noneMatch(founder -> founder.id() == memberId);
    }

    @Override
    public List<String> otherUrls() {
        return settings.urlsExcept(memberId);
    }

    @Override
    public Bootstrap.Result newCluster() {
        return new Bootstrap.Result(
                new WalIdentity(MemberSettings.CLUSTER_ID, memberId),
                settings.rules(memberId).forFirstStart(settings.founders(), List.of()));
    }

    @Override
    public ClusterMember selfIn(RemoteCluster cluster) throws IOException {
        return cluster.members().stream()
                .filter(member -> member.id() == memberId)
                .findFirst()
                .orElseThrow(SimulatedDirectory.NoResponse::new);
    }
}
