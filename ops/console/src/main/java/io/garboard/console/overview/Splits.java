package io.garboard.console.overview;

import io.garboard.console.wire.Finding;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.health.ProblemCode;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Detects separate clusters that share one cluster id, as after independent restores of the same snapshot. */
public final class Splits {

    private Splits() {}

    /** Reports a split if two members each have a leader and do not list each other, since both accept writes. */
    public static Optional<Finding> among(List<OverviewResponse> responses, Instant now) {
        List<OverviewResponse> led = responses.stream()
                .filter(response -> !response.getPartial()
                        && response.getMembersList().stream()
                                .anyMatch(member -> member.getRole() == MemberOverview.Role.LEADER))
                .toList();
        List<String> names = led.stream()
                .filter(one -> led.stream().anyMatch(other -> !lists(one, other) && !lists(other, one)))
                .flatMap(response -> response.getMembersList().stream())
                .filter(MemberOverview::getHere)
                .map(MemberOverview::getName)
                .sorted()
                .toList();
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of(ProblemCode.CLUSTER_SPLIT
                        .of(String.join(", ", names)
                                + " are not one cluster: they have different leaders, and do not list each other")
                        .finding("garboard status", now.toEpochMilli()));
    }

    /**
     * Reports a split if a member leads a one-member cluster while a cluster with another leader lists it, as after
     * {@code --force-new-cluster} or a bootstrap on an empty disk.
     */
    public static Optional<Finding> ofListedMember(List<OverviewResponse> responses, Instant now) {
        return responses.stream()
                .filter(alone ->
                        alone.getMembersCount() == 1 && alone.getMembers(0).getRole() == MemberOverview.Role.LEADER)
                .filter(alone -> responses.stream()
                        .anyMatch(other -> lists(other, alone) && hasLeaderBesides(other, alone.getMembers(0))))
                .findFirst()
                .map(alone -> ProblemCode.CLUSTER_SPLIT
                        .of(alone.getMembers(0).getName()
                                + " leads a cluster of its own, but a cluster with another leader lists it")
                        .finding("garboard status", now.toEpochMilli()));
    }

    private static boolean hasLeaderBesides(OverviewResponse response, MemberOverview excluded) {
        return response.getMembersList().stream()
                .anyMatch(member -> member.getRole() == MemberOverview.Role.LEADER
                        && !member.getId().equals(excluded.getId()));
    }

    /**
     * Whether {@code response} lists the member that sent {@code other}. Compares id, name and client URL, because
     * restored members may share an id, and sidecars a URL.
     */
    private static boolean lists(OverviewResponse response, OverviewResponse other) {
        return other.getMembersList().stream()
                .filter(MemberOverview::getHere)
                .allMatch(self -> response.getMembersList().stream()
                        .anyMatch(member -> member.getId().equals(self.getId())
                                && member.getName().equals(self.getName())
                                && member.getClientUrl().equals(self.getClientUrl())));
    }
}
