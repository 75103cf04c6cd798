package io.garboard.console.overview;

import io.garboard.console.BlockingCallback;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.MemberOverview.Role;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.core.service.MemberReport;
import io.garboard.core.service.MemberSoftware;
import io.garboard.core.service.RequestContext;
import io.garboard.etcd.rpc.MemberListRequest;
import io.garboard.etcd.rpc.MemberListResponse;
import io.garboard.etcd.rpc.StatusResponse;
import io.garboard.health.PeerCheck;
import io.garboard.health.ProblemList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds the cluster overview from the status and health that each member reports. */
public final class ClusterOverview {
    private final io.garboard.core.service.Member member;
    private final ProblemList problems;
    private final Facts facts;

    public ClusterOverview(io.garboard.core.service.Member member, ProblemList problems, Facts facts) {
        this.member = member;
        this.problems = problems;
        this.facts = facts;
    }

    /** Returns only the problems that prevent logins, which unauthenticated callers may see. Does not block. */
    public OverviewResponse outages() {
        return Overviews.partial(problems.memberName(), problems.outages());
    }

    /** Queries all members, and blocks until each has responded or timed out. */
    public OverviewResponse read() throws IOException, InterruptedException {
        BlockingCallback<MemberListResponse> list = new BlockingCallback<>();
        member.cluster().memberList(RequestContext.INTERNAL, MemberListRequest.getDefaultInstance(), list);
        BlockingCallback<Map<Long, StatusResponse>> statuses = new BlockingCallback<>();
        member.maintenance().statusOfAll(RequestContext.INTERNAL, statuses);
        BlockingCallback<Map<Long, MemberReport>> reports = new BlockingCallback<>();
        member.reportOfAll(reports::succeed);
        return overview(list.await().getMembersList(), statuses.await(), reports.await());
    }

    private OverviewResponse overview(
            List<io.garboard.etcd.rpc.Member> members,
            Map<Long, StatusResponse> statuses,
            Map<Long, MemberReport> reports) {
        List<MemberOverview> seen = new ArrayList<>();
        long committed = statuses.values().stream()
                .mapToLong(StatusResponse::getRaftIndex)
                .max()
                .orElse(0);
        for (io.garboard.etcd.rpc.Member listed : members) {
            MemberReport report = reports.getOrDefault(listed.getID(), MemberReport.NONE);
            seen.add(overview(listed, statuses.get(listed.getID()), report.software(), committed));
        }
        if (seen.isEmpty()) {
            // The backend has no member list yet, as when it replaces a corrupt one.
            return Overviews.partial(problems.memberName(), problems.findings());
        }
        OverviewResponse.Builder overview = OverviewResponse.newBuilder()
                .setClusterId(Long.toHexString(member.header().getClusterId()))
                .setClusterVersion(member.clusterVersion())
                .setListsProblems(true)
                .addAllMembers(seen)
                .addAllFindings(Causes.of(
                        seen,
                        Overviews.merge(reports.values().stream()
                                .flatMap(report -> PeerCheck.health(report).getFindingsList().stream()))));
        var voters = members.stream().filter(listed -> !listed.getIsLearner()).toList();
        facts.addTo(
                overview,
                member.alarms().size(),
                voters.size(),
                voters.stream()
                        .filter(voter -> statuses.containsKey(voter.getID()))
                        .count(),
                new Facts.Witnessed(
                        member.metrics().witness(),
                        reports.values().stream()
                                .filter(report -> PeerCheck.health(report).getWitnessReady())
                                .count()));
        return overview.build();
    }

    private MemberOverview overview(
            io.garboard.etcd.rpc.Member listed,
            @Nullable StatusResponse status,
            MemberSoftware software,
            long committed) {
        MemberOverview.Builder overview = MemberOverview.newBuilder()
                .setId(Long.toHexString(listed.getID()))
                .setName(listed.getName())
                .setHere(listed.getID() == member.header().getMemberId())
                .setClientUrl(listed.getClientURLsCount() == 0 ? "" : listed.getClientURLs(0));
        // Use the local name. The replicated one is empty until the first quorum, and wrong on a cloned disk.
        if (overview.getHere()) {
            overview.setName(problems.memberName());
        }
        if (status == null) {
            return overview.build();
        }
        return overview.setRole(roleOf(listed, status))
                .setVersion(status.getVersion())
                .setGarboardVersion(software.version())
                .setEngine(software.backend())
                .setRevision(status.getHeader().getRevision())
                .setEntriesBehind(Math.max(0, committed - status.getRaftAppliedIndex()))
                .setDiskBytes(status.getDbSize())
                .setDiskInUseBytes(status.getDbSizeInUse())
                .build();
    }

    private static Role roleOf(io.garboard.etcd.rpc.Member listed, StatusResponse status) {
        if (status.getIsLearner()) {
            return Role.LEARNER;
        }
        return status.getLeader() == listed.getID() ? Role.LEADER : Role.FOLLOWER;
    }
}
