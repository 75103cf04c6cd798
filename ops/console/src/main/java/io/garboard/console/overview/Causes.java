package io.garboard.console.overview;

import io.garboard.console.wire.Finding;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.MemberOverview.Role;
import io.garboard.core.cluster.LinkError;
import io.garboard.health.LinkAdvice;
import io.garboard.health.ProblemCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reduces all members' findings to one entry per root cause, consistent with the overview's member table. */
final class Causes {

    private final List<MemberOverview> members;
    private final List<Finding> findings;

    private Causes(List<MemberOverview> members, List<Finding> findings) {
        this.members = members;
        this.findings = new ArrayList<>(findings);
    }

    static List<Finding> of(List<MemberOverview> members, List<Finding> findings) {
        Causes causes = new Causes(members, findings);
        causes.explainRunningMembers();
        causes.dropSymptoms();
        return causes.findings;
    }

    private void explainRunningMembers() {
        // A member that is waiting to start reports why, so drop the other members' reports that it is down. This
        // includes a waiting member that has no id, because it has not opened its data yet.
        Set<String> waiting = new HashSet<>(reporters(ProblemCode.MEMBER_WAITING));
        waiting.addAll(names(
                member -> member.getRole() == Role.WAITING && member.getId().isEmpty()));
        // Keep TLS errors, though: the waiting member does not know of peers whose handshake fails.
        findings.removeIf(finding -> isDown(finding, waiting) && kind(finding) != LinkError.Kind.TLS);
        Set<String> responding = names(member -> member.getRole() != Role.UNREACHABLE);
        Set<String> voting = names(member -> member.getRole() != Role.UNREACHABLE
                && member.getRole() != Role.LEARNER
                && !waiting.contains(member.getName()));
        long voters = members.stream()
                .filter(member -> member.getRole() != Role.LEARNER)
                .count();
        List<Finding> cutOff =
                findings.stream().filter(finding -> isDown(finding, responding)).toList();
        Set<String> leaderless = reporters(ProblemCode.NO_QUORUM);
        Optional<String> leader = names(member -> member.getRole() == Role.LEADER).stream()
                .filter(name -> !leaderless.contains(name))
                .findAny();
        if (leader.isPresent() && !leaderless.isEmpty()) {
            fold(
                    cutOff.stream()
                            .filter(finding ->
                                    isDown(finding, leaderless) || leaderless.containsAll(finding.getReportedByList()))
                            .toList(),
                    leader.get() + " leads, but does not reach " + String.join(", ", sorted(leaderless))
                            + ", whose clients' requests fail");
        } else if (!leaderless.isEmpty() && !cutOff.isEmpty() && 2L * voting.size() > voters) {
            fold(cutOff, "There is no leader: a majority of the members runs, but they do not reach each other");
        }
        findings.replaceAll(finding -> isDown(finding, responding)
                ? finding.toBuilder()
                        .setAdvice("It responds to clients. " + LinkAdvice.forRunningMember(kind(finding)))
                        .build()
                : finding);
    }

    /** Merges the NO_QUORUM findings and the {@code cutOff} findings about unreachable members into one. */
    private void fold(List<Finding> cutOff, String text) {
        List<Finding> leaderless = findings.stream()
                .filter(finding -> is(finding, ProblemCode.NO_QUORUM))
                .toList();
        Finding evidence = Stream.concat(cutOff.stream(), leaderless.stream())
                .max(Overviews.EVIDENCE)
                .orElseThrow();
        Finding merged = leaderless.stream().reduce(Overviews::join).orElseThrow();
        int place = findings.indexOf(leaderless.get(0));
        findings.removeAll(leaderless);
        findings.add(
                place,
                merged.toBuilder()
                        .setText(text)
                        .setError(evidence.getError())
                        .setErrorKind(evidence.getErrorKind())
                        .setAdvice(LinkAdvice.forRunningMember(kind(evidence)))
                        .setRunbook(ProblemCode.BROKEN_LINK.runbook())
                        .build());
        findings.removeAll(cutOff);
    }

    private void dropSymptoms() {
        List<ProblemCode> codes = findings.stream()
                .flatMap(finding -> ProblemCode.parse(finding.getCode()).stream())
                .toList();
        findings.removeIf(finding -> ProblemCode.parse(finding.getCode())
                .filter(code -> codes.stream().anyMatch(code::isSymptomOf))
                .isPresent());
    }

    private static LinkError.Kind kind(Finding finding) {
        return Stream.of(LinkError.Kind.values())
                .filter(kind -> kind.name().equals(finding.getErrorKind()))
                .findAny()
                .orElse(LinkError.Kind.OTHER);
    }

    /** Whether the finding says that one of these members is down. */
    private static boolean isDown(Finding finding, Set<String> names) {
        return (is(finding, ProblemCode.MEMBER_DOWN) || is(finding, ProblemCode.LEARNER_DOWN))
                && names.contains(finding.getSubject());
    }

    private static boolean is(Finding finding, ProblemCode code) {
        return finding.getCode().equals(code.code());
    }

    private Set<String> reporters(ProblemCode code) {
        return findings.stream()
                .filter(finding -> is(finding, code))
                .flatMap(finding -> finding.getReportedByList().stream())
                .collect(Collectors.toSet());
    }

    private Set<String> names(Predicate<MemberOverview> which) {
        return members.stream().filter(which).map(MemberOverview::getName).collect(Collectors.toSet());
    }

    private static List<String> sorted(Set<String> names) {
        return names.stream().sorted().toList();
    }
}
