package io.garboard.console.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.console.wire.Finding;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.health.ProblemCode;
import java.util.List;
import org.junit.jupiter.api.Test;

class OverviewsTest {
    @Test
    void responsesOfPartitionedMembersAreCombined() {
        List<Finding> findings = List.of(
                ProblemCode.KEY_SERVICE_DOWN.of("down").finding("m1", 100_000),
                ProblemCode.DISK_SLOW.of("slow").finding("m1", 100_000));
        OverviewResponse.Builder first = OverviewResponse.newBuilder().addAllFindings(findings);
        first.addMembersBuilder().setId("a").setName("m1").setRole(MemberOverview.Role.LEADER);
        first.addMembersBuilder().setId("b").setName("m2");
        Finding same = findings.get(0).toBuilder()
                .setReportedBy(0, "m2")
                .setSinceMillis(7)
                .build();

        OverviewResponse all =
                Overviews.combine(List.of(Overviews.partial("m2", List.of(same)), first.build(), first.build()));

        assertThat(all.getMembersList())
                .extracting(MemberOverview::getRole)
                .containsExactly(MemberOverview.Role.LEADER, MemberOverview.Role.WAITING);
        assertThat(all.getFindingsList())
                .extracting(found -> found.getCode() + found.getReportedByList() + found.getSinceMillis())
                .containsExactly("key_service_down[m1, m2]7", "disk_slow[m1]100000");
    }

    @Test
    void aCloneThatHasServedIsNotHiddenByItsOriginal() {
        OverviewResponse.Builder original = OverviewResponse.newBuilder();
        original.addMembersBuilder().setId("a").setName("m1").setHere(true).setRole(MemberOverview.Role.LEADER);
        original.addMembersBuilder().setId("b").setName("m2").setRole(MemberOverview.Role.FOLLOWER);
        OverviewResponse.Builder clone = OverviewResponse.newBuilder();
        clone.addMembersBuilder().setId("a").setName("m3").setHere(true).setRole(MemberOverview.Role.FOLLOWER);
        clone.addFindingsBuilder().setCode("peer_urls_differ").addReportedBy("m3");

        assertThat(Overviews.combine(List.of(clone.build(), original.build())).getFindingsList())
                .extracting(Finding::getCode)
                .containsExactly("peer_urls_differ");
    }
}
