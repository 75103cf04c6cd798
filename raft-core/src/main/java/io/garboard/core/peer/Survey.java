package io.garboard.core.peer;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The result of one round of status requests to other members, keyed by their sorted peer URLs. The responses are from
 * slightly different times.
 *
 * @param tlsFailed whether any error is a failed TLS handshake, which shows that a process is listening
 * @param etcdCount the number of errors that look like the reaction of an etcd's peer port
 */
public record Survey(
        Map<List<String>, ManagedStatus> responses,
        Map<List<String>, String> errors,
        boolean tlsFailed,
        int etcdCount) {

    public static final Survey NONE = new Survey(Map.of(), Map.of());

    public Survey {
        responses = Collections.unmodifiableMap(new LinkedHashMap<>(responses));
        errors = Map.copyOf(errors);
    }

    public Survey(Map<List<String>, ManagedStatus> responses, Map<List<String>, String> errors) {
        this(responses, errors, false, 0);
    }

    public Survey(Map<List<String>, ManagedStatus> responses, Map<List<String>, String> errors, boolean tlsFailed) {
        this(responses, errors, tlsFailed, 0);
    }

    /** Returns the member's status; null if it did not respond, or another member did, as with stale DNS. */
    public @Nullable ManagedStatus of(ManagedMember member) {
        ManagedStatus status = responses.get(member.getPeerUrlsList());
        return status != null && status.getName().equals(member.getName()) ? status : null;
    }

    /** Returns a message that explains why {@link #of} is null for the member. */
    public String noResponseReason(ManagedMember member) {
        ManagedStatus other = responses.get(member.getPeerUrlsList());
        return member.getName() + " does not respond ("
                + (other != null
                        ? other.getName() + " has its peer URL"
                        : errors.getOrDefault(member.getPeerUrlsList(), "not asked yet"))
                + ")";
    }

    public List<ManagedStatus> where(Predicate<ManagedStatus> condition) {
        return responses.values().stream().filter(condition).toList();
    }

    /** Returns whether some peers have usable data of this cluster, and form a majority with this member. */
    public boolean reachesMajority(long clusterId, int majority) {
        int others = where(peer -> hasUsableData(peer) && peer.getClusterId() == clusterId)
                .size();
        return others > 0 && others + 1 >= majority;
    }

    /** Returns whether a peer leads the cluster of {@code member}, and lists it. */
    public boolean hasLeaderOf(ManagedStatus member) {
        return !where(peer -> peer.getLeader() && isSameCluster(peer, member)).isEmpty();
    }

    public static List<String> names(List<ManagedStatus> statuses) {
        return statuses.stream().map(ManagedStatus::getName).distinct().sorted().toList();
    }

    /**
     * Returns the status with the most data, from a list that must not be empty. Compares revisions first, because
     * members that restored different snapshots have the same applied index.
     */
    public static ManagedStatus newest(List<ManagedStatus> statuses) {
        // A status has no handshake to refuse a release that reports no revision. Its data must not pass for the
        // oldest.
        boolean comparable = statuses.stream().allMatch(each -> each.getRevision() > 0 || each.getAppliedIndex() == 0);
        return Collections.max(
                statuses,
                Comparator.<ManagedStatus>comparingLong(each -> comparable ? each.getRevision() : 0)
                        .thenComparingLong(ManagedStatus::getAppliedIndex)
                        .thenComparing(ManagedStatus::getName, Comparator.reverseOrder()));
    }

    public static ManagedMember describe(ClusterMember member) {
        return ManagedMember.newBuilder()
                .setId(member.id())
                .setName(member.name())
                .addAllPeerUrls(member.peerUrls())
                .setLearner(member.learner())
                .setUnstarted(!member.isStarted())
                .build();
    }

    public static boolean hasUsableData(ManagedStatus status) {
        return status.getState() == ManagedStatus.State.RUNNING || status.getState() == ManagedStatus.State.STOPPED;
    }

    public static boolean lists(ManagedStatus status, long memberId) {
        return status.getMembersList().stream().anyMatch(member -> member.getId() == memberId);
    }

    /** Returns whether both have the same cluster ID, and {@code one} lists {@code other} as a member. */
    public static boolean isSameCluster(ManagedStatus one, ManagedStatus other) {
        return one.getClusterId() == other.getClusterId() && lists(one, other.getMemberId());
    }

    /** Returns the member's peer URLs from its own configured member list; empty if the list does not name it. */
    public static List<String> ownUrls(ManagedStatus status) {
        return status.getWantedList().stream()
                .filter(member -> member.getName().equals(status.getName()))
                .<List<String>>map(ManagedMember::getPeerUrlsList)
                .findFirst()
                .orElse(List.of());
    }
}
