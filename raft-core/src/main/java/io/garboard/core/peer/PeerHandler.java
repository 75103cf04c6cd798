package io.garboard.core.peer;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.membership.HistoryOrigin;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.raft.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What comes in from the other members. Called from any thread, from several at once; no method may block or throw, unless
 * it says so.
 */
public interface PeerHandler {

    /** A message from another member of the same cluster, addressed to this one. Those of one sender come in order. */
    void receive(Message message);

    /**
     * The connection to the member broke, or a message to it was dropped: the leader must not count on what it sent
     * last. Called once for each break and each burst of dropped messages, not for each message.
     */
    void unreachable(long memberId);

    /** A connection to the member closed and a new one was refused, so its process has probably ended. */
    default void exited(long memberId) {}

    /**
     * This message was not sent and never will be, so the receiver has certainly not seen it. A message of which nothing is
     * heard may have arrived or not.
     *
     * <p>May be called from within {@link PeerNetwork#send}, thus on the raft loop.
     */
    default void notSent(Message message) {}

    /**
     * Another member of the same cluster has connected and says where it is reached. It may have joined while this member
     * was away, which then has no other way to answer it.
     *
     * @param caller whose addresses are not verified
     */
    default void introduced(PeerAddress caller) {}

    /** Another member asks something. The callback must be called exactly once, from any thread. */
    void called(long fromMemberId, PeerRequest request, PeerCallback callback);

    /**
     * Another member offers a snapshot. Called on a thread that may block for the disk.
     *
     * @return takes it; null if it is not wanted (another one is being received, or this one is behind what is here)
     */
    @Nullable
    SnapshotReceiver snapshotOffered(long fromMemberId, SnapshotHeader header);

    /** Whether this id belonged to the cluster and was removed: such a member is turned away and told so. */
    boolean isRemoved(long memberId);

    /** Whether a forced new cluster has removed it. It is turned away, but not told to stop: it may still have a quorum. */
    default boolean isForcedOut(long memberId) {
        return false;
    }

    /**
     * Another member says that this one was removed from the cluster: time to stop for good. (etcd: "the member has been
     * permanently removed from the cluster".) May be called more than once.
     */
    void removed(long byMemberId);

    /**
     * Whether this member holds more than what its cluster was founded with. One that does not is either new or has lost
     * its data; it tells the others, who know which.
     */
    boolean hasHistory();

    /** Whether this member knows that the other one has run before, so that it must have history. */
    boolean isStarted(long memberId);

    /**
     * Another member says that this one, which has no history, has run before: its data is gone, and with it what it voted
     * for and acknowledged. It must stop before it votes again. May be called more than once.
     */
    void lostHistory(long byMemberId);

    /**
     * A process with a trusted certificate has called this address as that of a member of its cluster, whichever that is. May block
     * for the disk, once.
     *
     * @param authority the host and port that it has dialled
     * @param missed what {@link #misses} says at the caller
     */
    default void calledAsMember(String authority, boolean missed) {}

    /** Whether this member's cluster has a leader, and the other one has run in it. */
    default boolean misses(long memberId) {
        return false;
    }

    /** A waiting member with a trusted certificate asks to be added at these peer URLs, which are sorted. */
    default void joinRequested(List<String> peerUrls) {}

    /** For a member that waits on etcd's data. The network adds the ids. */
    default ManagedStatus.Builder importStatus() {
        return ManagedStatus.newBuilder();
    }

    /** Where this member's history began. Members whose origins conflict exchange no messages. */
    default HistoryOrigin origin() {
        return HistoryOrigin.UNKNOWN;
    }

    /** For {@code GET /members} on the peer port; null without {@link #hasHistory}. */
    default @Nullable PeerProgress progress() {
        return null;
    }

    /** The members as applied so far, for {@code GET /members} on the peer port. */
    List<ClusterMember> clusterMembers();

    /** What the members have agreed on, for {@code GET /version} on the peer port; empty until they have. */
    default String clusterVersion() {
        return "";
    }
}
