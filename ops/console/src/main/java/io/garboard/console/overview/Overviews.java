package io.garboard.console.overview;

import io.garboard.console.wire.Finding;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.MemberOverview.Role;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.core.cluster.LinkError;
import io.garboard.health.ProblemCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

public final class Overviews {
    private static final Comparator<Finding> WORST_FIRST = Comparator.comparing(
                    (Finding finding) -> !finding.getUrgent())
            .thenComparing(finding -> ProblemCode.parse(finding.getCode()).orElse(ProblemCode.DATA_SET_ASIDE))
            .thenComparing(Finding::getText);

    /**
     * Orders findings by how specific their error is: no error, an error unrelated to peer connections, a connection
     * error of unknown cause, and last a connection error of known cause.
     */
    static final Comparator<Finding> EVIDENCE = Comparator.comparing(
                    (Finding finding) -> !finding.getErrorKind().isEmpty())
            .thenComparing(finding -> !finding.getError().isEmpty())
            .thenComparing(finding -> !finding.getErrorKind().equals(LinkError.Kind.OTHER.name()));

    private Overviews() {}

    /** Returns an overview of one member alone, for when it is still starting or the caller is not authorized. */
    public static OverviewResponse partial(String name, List<Finding> findings) {
        return OverviewResponse.newBuilder()
                .setPartial(true)
                .addMembers(
                        MemberOverview.newBuilder().setName(name).setHere(true).setRole(Role.WAITING))
                .addAllFindings(findings)
                .build();
    }

    /** Marks the responding member as waiting: it has opened its data, but does not serve clients yet. */
    public static OverviewResponse waiting(OverviewResponse overview) {
        OverviewResponse.Builder marked = overview.toBuilder();
        marked.getMembersBuilderList().stream()
                .filter(MemberOverview.Builder::getHere)
                .forEach(self -> self.setRole(Role.WAITING));
        return marked.build();
    }

    /** Merges the findings that have the same code and text, and sorts the result worst first. */
    static List<Finding> merge(Stream<Finding> findings) {
        Map<List<String>, Finding> merged = new HashMap<>();
        findings.forEach(
                finding -> merged.merge(List.of(finding.getCode(), finding.getText()), finding, Overviews::join));
        return merged.values().stream().sorted(WORST_FIRST).toList();
    }

    /** Merges two reports of one problem. The one with the more specific error supplies the error and the advice. */
    static Finding join(Finding one, Finding other) {
        return (EVIDENCE.compare(one, other) >= 0 ? one : other)
                .toBuilder()
                        .setSinceMillis(Math.min(one.getSinceMillis(), other.getSinceMillis()))
                        .clearReportedBy()
                        .addAllReportedBy(
                                Stream.concat(one.getReportedByList().stream(), other.getReportedByList().stream())
                                        .distinct()
                                        .sorted()
                                        .toList())
                        .build();
    }

    /** Merges overviews: takes the one that reached the most members, and adds members that only others reached. */
    public static OverviewResponse combine(List<OverviewResponse> responses) {
        List<OverviewResponse> bestFirst = responses.stream()
                .sorted(Comparator.comparing(OverviewResponse::getPartial)
                        .thenComparingLong(response -> -reached(response).count()))
                .toList();
        OverviewResponse best = bestFirst.get(0);
        List<MemberOverview> members = new ArrayList<>(best.getMembersList());
        List<Finding> findings = new ArrayList<>(best.getFindingsList());
        for (OverviewResponse response : bestFirst.subList(1, bestFirst.size())) {
            for (MemberOverview member : reached(response).toList()) {
                // A member's own WAITING role overrides its peers' view. Only the member knows that it is not serving,
                // and if it is a clone, its peers may see the original under the same id.
                // A clone that has served while the original was down differs only by its name.
                boolean isClone = reached(best)
                        .anyMatch(known ->
                                isSame(known, member) && !known.getName().equals(member.getName()));
                boolean overrules =
                        member.getHere() && (member.getRole() == Role.WAITING || isClone) && !response.getPartial();
                members.removeIf(known -> isSame(known, member)
                        && (known.getRole() == Role.UNREACHABLE
                                || (overrules && known.getName().equals(member.getName()))));
                if (overrules || members.stream().noneMatch(known -> isSame(known, member))) {
                    members.add(member);
                    response.getFindingsList().stream()
                            .filter(finding -> finding.getReportedByList().contains(member.getName()))
                            .forEach(findings::add);
                }
            }
        }
        members.sort(Comparator.comparing(MemberOverview::getName));
        return best.toBuilder()
                .clearMembers()
                .addAllMembers(members)
                .clearFindings()
                .addAllFindings(Causes.of(members, merge(findings.stream())))
                .build();
    }

    private static Stream<MemberOverview> reached(OverviewResponse response) {
        return response.getMembersList().stream().filter(member -> member.getRole() != Role.UNREACHABLE);
    }

    /** Compares members by id, or by name if one is still waiting to start and has no id. */
    private static boolean isSame(MemberOverview one, MemberOverview other) {
        return (one.getId().isEmpty() || other.getId().isEmpty())
                ? one.getName().equals(other.getName())
                : one.getId().equals(other.getId());
    }
}
