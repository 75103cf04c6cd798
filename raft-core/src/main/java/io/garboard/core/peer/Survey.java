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
 * What other members answered in one round, by their sorted peer URLs. The answers are not of one instant.
 *
 * @param tlsFailed whether one of the errors is that of a TLS handshake, so that a process runs there
 * @param etcds how many of them are how etcd's peer port reacts
 */
public record Survey(
        Map<List<String>, ManagedStatus> answers, Map<List<String>, String> errors, boolean tlsFailed, int etcds) {

    public static final Survey NONE = new Survey(Map.of(), Map.of());

    public Survey {
        answers = Collections.unmodifiableMap(new LinkedHashMap<>(answers));
        errors = Map.copyOf(errors);
    }

    public Survey(Map<List<String>, ManagedStatus> answers, Map<List<String>, String> errors) {
        this(answers, errors, false, 0);
    }

    public Survey(Map<List<String>, ManagedStatus> answers, Map<List<String>, String> errors, boolean tlsFailed) {
        this(answers, errors, tlsFailed, 0);
    }

    /** Null if there was no answer, or one from a member of another name: its DNS record may be stale. */
    public @Nullable ManagedStatus of(ManagedMember member) {
        ManagedStatus status = answers.get(member.getPeerUrlsList());
        return status != null && status.getName().equals(member.getName()) ? status : null;
    }

    /** Why {@link #of} is null. */
    public String silence(ManagedMember member) {
        ManagedStatus other = answers.get(member.getPeerUrlsList());
        return member.getName() + " does not answer ("
                + (other != null
                        ? other.getName() + " has its peer URL"
                        : errors.getOrDefault(member.getPeerUrlsList(), "not asked yet"))
                + ")";
    }

    public List<ManagedStatus> where(Predicate<ManagedStatus> condition) {
        return answers.values().stream().filter(condition).toList();
    }

    /** Whether others answer with this cluster's data, and are a majority together with the member that asked. */
    public boolean reachesMajority(long clusterId, int majority) {
        int others = where(peer -> hasUsableData(peer) && peer.getClusterId() == clusterId)
                .size();
        return others > 0 && others + 1 >= majority;
    }

    public static List<String> names(List<ManagedStatus> statuses) {
        return statuses.stream().map(ManagedStatus::getName).distinct().sorted().toList();
    }

    /** The one that has the most data. There must be one. Members that restored different snapshots have the same index. */
    public static ManagedStatus newest(List<ManagedStatus> statuses) {
        // Earlier releases report no revision.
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

    /** Whether a running member counts the other among its cluster. */
    public static boolean isSameCluster(ManagedStatus one, ManagedStatus other) {
        return one.getClusterId() == other.getClusterId() && lists(one, other.getMemberId());
    }

    /** The member's peer URLs in its own configuration; empty if that does not name it. */
    public static List<String> ownUrls(ManagedStatus status) {
        return status.getWantedList().stream()
                .filter(member -> member.getName().equals(status.getName()))
                .<List<String>>map(ManagedMember::getPeerUrlsList)
                .findFirst()
                .orElse(List.of());
    }
}
