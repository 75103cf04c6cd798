package io.garboard.console.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.console.wire.Finding;
import io.garboard.console.wire.MemberOverview;
import io.garboard.console.wire.MemberOverview.Role;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CausesTest {

    private final List<Finding> reports = new ArrayList<>();

    private void report(String by, String code, String text, String errorKind) {
        reports.add(Finding.newBuilder()
                .addReportedBy(by)
                .setCode(code)
                .setUrgent(true)
                .setText(text)
                .setSubject(code.equals("member_down") ? text.substring(0, text.indexOf(' ')) : "")
                .setAdvice("Start it.")
                .setError(errorKind.isEmpty() ? "" : "error " + errorKind)
                .setErrorKind(errorKind)
                .build());
    }

    private void misses(String by, String other, String errorKind) {
        report(by, "member_down", other + " is unreachable at https://" + other, errorKind);
    }

    private void lacksLeader(String by) {
        report(by, "no_quorum", "There is no leader", "");
    }

    /** The command reduces what a member has reduced already. */
    private List<Finding> shown(Role... roles) {
        List<MemberOverview> members = new ArrayList<>();
        for (Role role : roles) {
            members.add(MemberOverview.newBuilder()
                    .setName("m" + (members.size() + 1))
                    .setId(role == Role.WAITING ? "" : "id")
                    .setRole(role)
                    .build());
        }
        List<Finding> once = Causes.of(members, Overviews.merge(reports.stream()));
        assertThat(Causes.of(members, once)).isEqualTo(once);
        return once;
    }

    @Test
    void aMemberThatIsCutOffIsOneEntry() {
        misses("m1", "m3", "OTHER");
        misses("m2", "m3", "DNS");
        misses("m3", "m1", "OTHER");
        misses("m3", "m2", "OTHER");
        lacksLeader("m3");
        report("m3", "reads_fail", "Linearizable reads fail", "");

        List<Finding> shown = shown(Role.LEADER, Role.FOLLOWER, Role.FOLLOWER);

        assertThat(shown).singleElement().returns("error DNS", Finding::getError);
        assertThat(shown.get(0).getText()).startsWith("m1 leads, but does not reach m3");
        assertThat(shown.get(0).getAdvice()).contains("DNS");
    }

    @Test
    void membersThatRunButDoNotReachEachOtherAreOneEntry() {
        for (int i = 1; i <= 3; i++) {
            lacksLeader("m" + i);
            misses("m" + i, "m" + (i % 3 + 1), "TLS");
        }

        List<Finding> shown = shown(Role.FOLLOWER, Role.FOLLOWER, Role.FOLLOWER);

        assertThat(shown).singleElement().returns("no_quorum", Finding::getCode);
        assertThat(shown.get(0).getReportedByList()).containsExactly("m1", "m2", "m3");
        assertThat(shown.get(0).getAdvice()).contains("certificates");
    }

    @Test
    void aLearnerDoesNotRaiseTheMajority() {
        lacksLeader("m1");
        lacksLeader("m2");
        misses("m1", "m2", "TLS");

        assertThat(shown(Role.FOLLOWER, Role.FOLLOWER, Role.UNREACHABLE, Role.LEARNER))
                .singleElement()
                .satisfies(finding -> assertThat(finding.getAdvice()).contains("certificates"));
    }

    @Test
    void onlyAMemberThatDoesNotAnswerIsToBeStarted() {
        misses("m1", "m2", "REFUSED");
        misses("m1", "m3", "REFUSED");

        assertThat(shown(Role.LEADER, Role.FOLLOWER, Role.UNREACHABLE))
                .extracting(finding -> finding.getAdvice().contains("Start it"))
                .containsExactly(false, true);
    }

    @Test
    void lostDisksAreNotTakenForABrokenNetwork() {
        for (String emptied : List.of("m2", "m3")) {
            misses("m1", emptied, "REJECTED");
            report(emptied, "no_quorum", "Not ready: only m1 has data", "");
        }

        assertThat(shown(Role.FOLLOWER, Role.WAITING, Role.WAITING))
                .singleElement()
                .returns("Not ready: only m1 has data", Finding::getText);
    }

    @Test
    void aWaitingMemberSpeaksForItself() {
        misses("m1", "m3", "REJECTED");
        report("m3", "member_waiting", "Not ready", "");

        assertThat(shown(Role.LEADER, Role.FOLLOWER, Role.WAITING))
                .extracting(Finding::getCode)
                .containsExactly("member_waiting");
    }

    @Test
    void aFailedHandshakeWithAWaitingMemberIsShown() {
        misses("m1", "m3", "TLS");
        report("m3", "member_waiting", "Not ready", "");

        assertThat(shown(Role.LEADER, Role.FOLLOWER, Role.WAITING))
                .anyMatch(finding -> finding.getAdvice().contains("certificates"));
    }
}
