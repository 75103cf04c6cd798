package io.garboard.core.member.bootstrap;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.Markers;
import io.garboard.core.membership.ClusterMembership;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Notices that a member has founded an empty cluster in place of the one that it belongs to. kubeadm lists only the node itself in
 * {@code --initial-cluster}, so nothing else tells a lost disk from a first start. Any thread.
 */
public final class SoleFounder {

    private final Markers.Wal markers;
    private final ClusterMembership cluster;
    private final long memberId;
    private final BooleanSupplier isEmpty;
    private volatile boolean foundedAlone;

    /** @param isEmpty whether no client has ever written a key */
    public SoleFounder(Markers.Wal markers, ClusterMembership cluster, long memberId, BooleanSupplier isEmpty)
            throws IOException {
        this.markers = markers;
        this.cluster = cluster;
        this.memberId = memberId;
        this.isEmpty = isEmpty;
        this.foundedAlone = markers.isBootstrappedAlone();
    }

    /** The operator has vouched for this cluster, by adding a member or by forcing it. Durable when it returns. */
    public void confirm() throws IOException {
        if (foundedAlone) {
            foundedAlone = false;
            markers.setBootstrappedAlone(false);
        }
    }

    /** Whether any call would show that the founding was a mistake. */
    public boolean isInDoubt() {
        return foundedAlone && isEmpty.getAsBoolean();
    }

    /**
     * Whether a trusted member of another cluster shows that this one must stop. Once there is data, the caller must have a leader,
     * and have seen this member run: neither new members with a wrong list nor a node of a former cluster may stop one that is in use.
     *
     * @param authority the host and port that the caller has dialled
     */
    public boolean isClaimed(String authority, boolean missed) {
        List<ClusterMember> members = cluster.members();
        return foundedAlone
                && (missed || isEmpty.getAsBoolean())
                && members.size() == 1
                && members.get(0).id() == memberId
                && members.get(0).peerUrls().stream()
                        .anyMatch(url -> url.replace(".:", ":").equalsIgnoreCase("https://" + authority));
    }
}
