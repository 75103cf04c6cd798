package io.garboard.core.member.bootstrap;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.Markers;
import io.garboard.core.membership.ClusterMembership;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Detects that a member has bootstrapped an empty cluster instead of rejoining its own. kubeadm lists only the node
 * itself in {@code --initial-cluster}, so only a call from a peer tells a lost disk from a first start. Thread-safe.
 */
public final class SoloBootstrap {

    private final Markers.Wal markers;
    private final ClusterMembership cluster;
    private final long memberId;
    private final BooleanSupplier isEmpty;
    private volatile boolean bootstrappedAlone;

    /** @param isEmpty whether no client has ever written a key */
    public SoloBootstrap(Markers.Wal markers, ClusterMembership cluster, long memberId, BooleanSupplier isEmpty)
            throws IOException {
        this.markers = markers;
        this.cluster = cluster;
        this.memberId = memberId;
        this.isEmpty = isEmpty;
        this.bootstrappedAlone = markers.isBootstrappedAlone();
    }

    /** Durably records that the bootstrap was intended, as adding a member or {@code --force-new-cluster} shows. */
    public void confirm() throws IOException {
        if (bootstrappedAlone) {
            bootstrappedAlone = false;
            markers.setBootstrappedAlone(false);
        }
    }

    /** Returns whether this member may have lost its disk: its bootstrap is unconfirmed and no key was written. */
    public boolean isInDoubt() {
        return bootstrappedAlone && isEmpty.getAsBoolean();
    }

    /**
     * Returns whether this member must stop because it bootstrapped alone, but a trusted member of another cluster has
     * dialed its https peer URL. Once this member has data, {@code missed} is also required, so that neither
     * misconfigured new members nor a leftover node of a former cluster can stop it.
     *
     * @param authority the host and port that the caller dialed
     * @param missed whether the caller's cluster has a leader, and has seen the dialed member run
     */
    public boolean isClaimed(String authority, boolean missed) {
        List<ClusterMember> members = cluster.members();
        return bootstrappedAlone
                && (missed || isEmpty.getAsBoolean())
                && members.size() == 1
                && members.get(0).id() == memberId
                && members.get(0).peerUrls().stream()
                        .anyMatch(url -> url.replace(".:", ":").equalsIgnoreCase("https://" + authority));
    }
}
