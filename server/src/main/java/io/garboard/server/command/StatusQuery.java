package io.garboard.server.command;

import io.garboard.console.overview.Overviews;
import io.garboard.console.overview.Splits;
import io.garboard.console.wire.Finding;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.health.ProblemCode;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Queries the members for {@code garboard status}, and combines their responses into a report. */
public record StatusQuery(Transport transport, InstantSource clock) {

    /** The overviews that have arrived, and the errors by URL. */
    public record Responses(List<OverviewResponse> overviews, Map<String, String> failures) {}

    public interface Transport {
        Responses ask(List<String> urls, boolean withUser) throws IOException, InterruptedException;
    }

    /**
     * Queries the endpoints and returns the report, which has no members if no endpoint responds.
     *
     * @throws IOException if the endpoints have different cluster ids
     */
    public StatusReport run(List<String> endpoints) throws IOException, InterruptedException {
        Responses asked = transport.ask(endpoints, true);
        List<OverviewResponse> responses = new ArrayList<>(asked.overviews);
        if (responses.isEmpty()) {
            return new StatusReport(OverviewResponse.getDefaultInstance(), asked.failures, clock.instant());
        }
        List<String> clusters = responses.stream()
                .map(OverviewResponse::getClusterId)
                .filter(id -> !id.isEmpty())
                .distinct()
                .toList();
        if (clusters.size() > 1) {
            throw new IOException("the endpoints belong to different clusters, " + String.join(" and ", clusters)
                    + ". If that is intended, ask them one at a time. Otherwise the cluster has split. "
                    + ProblemCode.CLUSTER_SPLIT.of("").nextStep() + " See docs/" + ProblemCode.CLUSTER_SPLIT.runbook());
        }
        // Checks for a split first, since other members' loopback URLs may lead to a local copy of the cluster.
        Optional<Finding> split = Splits.among(responses, clock.instant());
        responses.addAll(askUnreached(Overviews.combine(responses), endpoints, clusters));
        OverviewResponse.Builder overview = Overviews.combine(responses).toBuilder();
        // Reports a learner as a fact, not a problem: a permanent learner looks just like an unfinished join.
        for (MemberOverview member : overview.getMembersList()) {
            if (member.getRole() == MemberOverview.Role.LEARNER) {
                overview.addFactsBuilder()
                        .setName("learner")
                        .setText(member.getName()
                                + " does not vote, and takes no writes. If it is to be a voter, run etcdctl member promote "
                                + member.getId() + " on a voter");
            }
        }
        split.or(() -> Splits.ofListedMember(responses, clock.instant()))
                .ifPresent(finding -> overview.addFindings(0, finding));
        return new StatusReport(overview.build(), asked.failures, clock.instant());
    }

    /** Directly queries the members that their peers cannot reach. No user name or password is sent to them. */
    private List<OverviewResponse> askUnreached(OverviewResponse known, List<String> asked, List<String> clusters)
            throws IOException, InterruptedException {
        List<MemberOverview> missing = known.getMembersList().stream()
                .filter(member -> member.getRole() == MemberOverview.Role.UNREACHABLE)
                .toList();
        List<String> urls = missing.stream()
                .map(MemberOverview::getClientUrl)
                .filter(url ->
                        !url.isEmpty() && !asked.contains(url) && !asked.contains(url.replaceFirst("^https?://", "")))
                .toList();
        // Drops unrelated responses: a sidecar's loopback URL may lead to another cluster on this machine.
        return transport.ask(urls, false).overviews.stream()
                .filter(response -> response.getPartial()
                        ? missing.stream()
                                .anyMatch(member -> member.getName()
                                        .equals(response.getMembers(0).getName()))
                        : clusters.contains(response.getClusterId()))
                .toList();
    }
}
