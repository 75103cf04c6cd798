package io.garboard.console.overview;

import io.garboard.console.health.ProblemCode;
import io.garboard.console.wire.Finding;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.MemberOverview.Role;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.core.cluster.LinkError;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Combines what several members say. */
public final class Overviews {
    private static final Comparator<Finding> WORST_FIRST = Comparator.comparing(
                    (Finding finding) -> !finding.getUrgent())
            .thenComparing(finding -> ProblemCode.parse(finding.getCode()).orElse(ProblemCode.DATA_SET_ASIDE))
            .thenComparing(Finding::getText);

    /** Weakest first: no error, any error, a peer connection's timeout, and then one that names its cause. */
    static final Comparator<Finding> EVIDENCE = Comparator.comparing(
                    (Finding finding) -> !finding.getErrorKind().isEmpty())
            .thenComparing(finding -> !finding.getError().isEmpty())
            .thenComparing(finding -> !finding.getErrorKind().equals(LinkError.Kind.OTHER.name()));

    private Overviews() {}

    /** Of a member that cannot or may not say more than this. */
    public static OverviewResponse partial(String name, List<Finding> findings) {
        return OverviewResponse.newBuilder()
                .setPartial(true)
                .addMembers(
                        MemberOverview.newBuilder().setName(name).setHere(true).setRole(Role.WAITING))
                .addAllFindings(findings)
                .build();
    }

    /** Of a member that has opened its data, but does not serve clients yet. */
    public static OverviewResponse waiting(OverviewResponse overview) {
        OverviewResponse.Builder marked = overview.toBuilder();
        marked.getMembersBuilderList().stream()
                .filter(MemberOverview.Builder::getHere)
                .forEach(self -> self.setRole(Role.WAITING));
        return marked.build();
    }

    /** Lists a problem that several members report once. */
    static List<Finding> merge(Stream<Finding> findings) {
        Map<List<String>, Finding> merged = new HashMap<>();
        findings.forEach(
                finding -> merged.merge(List.of(finding.getCode(), finding.getText()), finding, Overviews::join));
        return merged.values().stream().sorted(WORST_FIRST).toList();
    }

    /** Two members' reports of one problem. The one with the better evidence gives the error and the next step. */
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

    /** Takes the answer that reaches the most members, and adds those that only other answers know. */
    public static OverviewResponse combine(List<OverviewResponse> answers) {
        List<OverviewResponse> bestFirst = answers.stream()
                .sorted(Comparator.comparing(OverviewResponse::getPartial)
                        .thenComparing(answer -> -reached(answer).count())
                        .thenComparing(answer -> !answer.getListsProblems()))
                .toList();
        OverviewResponse best = bestFirst.get(0);
        List<MemberOverview> members = new ArrayList<>(best.getMembersList());
        List<Finding> findings = new ArrayList<>(best.getFindingsList());
        for (OverviewResponse answer : bestFirst.subList(1, bestFirst.size())) {
            for (MemberOverview member : reached(answer).toList()) {
                // Only a member itself knows that it does not serve, and its peers may see a clone's original under its
                // id.
                boolean overrules = member.getHere() && member.getRole() == Role.WAITING && !answer.getPartial();
                members.removeIf(known -> isSame(known, member)
                        && (known.getRole() == Role.UNREACHABLE
                                || (overrules && known.getName().equals(member.getName()))));
                if (overrules || members.stream().noneMatch(known -> isSame(known, member))) {
                    members.add(member);
                    answer.getFindingsList().stream()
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

    private static Stream<MemberOverview> reached(OverviewResponse answer) {
        return answer.getMembersList().stream().filter(member -> member.getRole() != Role.UNREACHABLE);
    }

    /** A waiting member may have no id yet. */
    private static boolean isSame(MemberOverview one, MemberOverview other) {
        return (one.getId().isEmpty() || other.getId().isEmpty())
                ? one.getName().equals(other.getName())
                : one.getId().equals(other.getId());
    }
}
