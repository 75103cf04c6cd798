package io.garboard.core.member.peers;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.member.state.Scheduler;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.node.NodeConfig;
import io.garboard.core.node.NodeStatus;
import io.garboard.core.node.RaftNode;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.peer.wire.PeerReachResponse;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.MemberProgress;
import io.garboard.core.raft.RoleKind;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Makes the leader resign if its heartbeats reach the followers but its entries do not, as when its links drop large
 * packets. The leader stays if a follower has received the entries: then the disks are slow, and another leader would
 * not help. Confined to the scheduler.
 */
public final class CommitMonitor {

    private static final int STALL_ELECTION_TIMEOUTS = 5;

    /**
     * The minimum time without replication progress before the leader asks the voters what they have received. It is
     * longer than a slow link takes to report its progress.
     */
    private static final long STALL_MILLIS_MIN = 5_000;

    private final RaftNode node;
    private final NodeConfig config;
    private final PeerNetwork network;
    private final ClusterMembership members;
    private final Scheduler scheduler;

    /** The sum of the term, the commit index and the voters' match indexes, as of the last check. */
    private long progress;

    private long progressNanos;

    public CommitMonitor(
            RaftNode node, NodeConfig config, PeerNetwork network, ClusterMembership members, Scheduler scheduler) {
        this.node = node;
        this.config = config;
        this.network = network;
        this.members = members;
        this.scheduler = scheduler;
    }

    public void check() {
        NodeStatus status = node.status();
        long before = progress;
        progress = progressOf(status);
        if (progress != before
                || status.role() != RoleKind.LEADER
                || status.lastIndex() <= status.commitIndex()
                || isSending(status)) {
            progressNanos = scheduler.nanoTime();
        } else if (TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime() - progressNanos)
                >= Math.max(STALL_MILLIS_MIN, STALL_ELECTION_TIMEOUTS * config.electionMillis())) {
            progressNanos = scheduler.nanoTime();
            askVoters(status);
        }
    }

    private boolean isSending(NodeStatus status) {
        return status.progress().stream()
                .anyMatch(member -> !member.isLearner() && network.isReceivingSlowly(member.memberId()));
    }

    private static long progressOf(NodeStatus status) {
        long sum = status.term() + status.commitIndex();
        for (MemberProgress member : status.progress()) {
            sum += member.isLearner() ? 0 : member.matchIndex();
        }
        return sum;
    }

    private void askVoters(NodeStatus stuck) {
        List<ClusterMember> others = members.members().stream()
                .filter(member -> !member.learner() && member.id() != config.memberId())
                .toList();
        PeerRequest request =
                LinkMonitor.request(others.stream().map(ClusterMember::id).toList());
        PeerPoll.ask(network, others, request, config.electionMillis(), responses -> {
            long successor = successor(responses, (others.size() + 1) / 2 + 1, stuck.term(), stuck.commitIndex());
            if (successor != 0 && progressOf(node.status()) == progressOf(stuck)) {
                node.resignTo(successor);
            }
        });
    }

    /**
     * Returns the voter that a quorum without this leader would elect, provided that no responding voter has received
     * the leader's uncommitted entries. Otherwise returns 0.
     */
    static long successor(Map<Long, PeerResponse> responses, int quorum, long term, long commitIndex) {
        List<Long> starved = responses.keySet().stream()
                .filter(id -> {
                    LogPosition end = logEnd(responses, id);
                    return end.term() < term || end.index() <= commitIndex;
                })
                .sorted(Comparator.<Long>comparingLong(
                                id -> logEnd(responses, id).term())
                        .thenComparingLong(id -> logEnd(responses, id).index())
                        .thenComparingLong(id -> id)
                        .reversed())
                .toList();
        if (starved.isEmpty() || starved.size() < responses.size()) {
            return 0;
        }
        long best = starved.get(0);
        List<Long> reached = reach(responses, best).getMemberIdsList();
        return reached.contains(best)
                        && logEnd(responses, best).index() >= commitIndex
                        && starved.stream().filter(reached::contains).count() >= quorum
                ? best
                : 0;
    }

    private static LogPosition logEnd(Map<Long, PeerResponse> responses, long id) {
        PeerReachResponse reach = reach(responses, id);
        return new LogPosition(reach.getLastIndex(), reach.getLastTerm());
    }

    private static PeerReachResponse reach(Map<Long, PeerResponse> responses, long id) {
        return responses.getOrDefault(id, PeerResponse.getDefaultInstance()).getReach();
    }
}
