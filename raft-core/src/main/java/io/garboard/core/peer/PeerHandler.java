package io.garboard.core.peer;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.membership.ClusterOrigin;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.raft.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles messages, requests and connection events from other members. Methods are called concurrently from any thread,
 * and must not block or throw unless documented otherwise.
 */
public interface PeerHandler {

    /** Receives a Raft message from another member of this cluster. Each sender's messages arrive in order. */
    void receive(Message message);

    /**
     * Reports that the connection to the member broke, or a message to it was dropped, so recent messages may be lost.
     * Called once for each disconnect and each burst of dropped messages, not for each message.
     */
    void unreachable(long memberId);

    /** Reports that the member's connection closed and a new one was refused, so its process has probably exited. */
    default void reportPeerExited(long memberId) {}

    /**
     * Reports that the message was not sent and never will be. A message that is not reported here may still be lost.
     *
     * <p>May be called from within {@link PeerNetwork#send}, and thus on the Raft loop.
     */
    default void notSent(Message message) {}

    /**
     * Reports that another member of this cluster has connected and announced its peer URLs. If it joined while this
     * member was down, these URLs are the only way to respond to it.
     *
     * @param caller the connecting member; its URLs are not verified
     */
    default void peerConnected(PeerAddress caller) {}

    /** Handles a request from another member. The callback must be called exactly once, from any thread. */
    void handleRequest(long fromMemberId, PeerRequest request, PeerCallback callback);

    /**
     * Handles another member's offer of a snapshot. May block on disk I/O.
     *
     * @return the receiver, or null to decline, as when the snapshot is stale or another is being received
     */
    @Nullable
    SnapshotReceiver snapshotOffered(long fromMemberId, SnapshotHeader header);

    /** Returns whether the member was removed from the cluster. Such a member is rejected, and told why. */
    boolean isRemoved(long memberId);

    /**
     * Returns whether {@code --force-new-cluster} removed the member. Such a member is rejected, but not told to stop,
     * since it may still have a quorum.
     */
    default boolean isForcedOut(long memberId) {
        return false;
    }

    /**
     * Called, possibly repeatedly, when a peer reports that this member was removed. This member must stop permanently
     * (etcd: "the member has been permanently removed from the cluster").
     */
    void removed(long byMemberId);

    /**
     * Returns whether this member's log has ever had an entry from an elected leader. If not, the member is either new
     * or has lost its data. It reports that to its peers, which know whether it has run before.
     */
    boolean hasLeaderEntry();

    /** Returns whether the given member is known to have run before, and so must have data. */
    boolean isStarted(long memberId);

    /**
     * Called, possibly repeatedly, when a peer reports that this apparently new member has run before. The member has
     * lost its data, including its votes and acknowledged entries, and must stop before it votes again.
     */
    void reportDataLost(long byMemberId);

    /**
     * Reports that a process with a trusted certificate has connected to this address as a Raft peer. The caller may
     * belong to another cluster. May block on disk I/O, once.
     *
     * @param authority the host and port that the caller dialed
     * @param missed the caller's result of {@link #expectsMember} for the member that it expects here
     */
    default void calledAsMember(String authority, boolean missed) {}

    /** Returns whether this member is a voter that knows a leader, and the given member has run in its cluster. */
    default boolean expectsMember(long memberId) {
        return false;
    }

    /** Reports that a process with a trusted certificate is waiting to join with these sorted peer URLs. */
    default void joinRequested(List<String> peerUrls) {}

    /** Returns this member's status, for a peer that waits to import etcd's data. The network adds the IDs. */
    default ManagedStatus.Builder importStatus() {
        return ManagedStatus.newBuilder();
    }

    /** Returns the bootstrap or restore that the data comes from. Members of different origins refuse each other. */
    default ClusterOrigin origin() {
        return ClusterOrigin.UNKNOWN;
    }

    /** Returns the Raft progress for {@code GET /members} on the peer port; null unless {@link #hasLeaderEntry}. */
    default @Nullable PeerProgress progress() {
        return null;
    }

    /** The members as applied so far, for {@code GET /members} on the peer port. */
    List<ClusterMember> clusterMembers();

    /** Returns the cluster version for {@code GET /version} on the peer port; empty until the members agree on it. */
    default String clusterVersion() {
        return "";
    }
}
