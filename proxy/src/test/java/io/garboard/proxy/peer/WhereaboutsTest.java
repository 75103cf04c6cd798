package io.garboard.proxy.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.proxy.peer.Whereabouts.Verdict;
import java.util.List;
import org.junit.jupiter.api.Test;

class WhereaboutsTest {

    private static final List<String> LISTED = List.of();
    private static final List<String> ELSEWHERE = List.of("https://elsewhere:2380");

    private final Whereabouts member = new Whereabouts(10);

    @Test
    void aMemberIsFollowedOnceItsOldConnectionIsDead() {
        member.connected("old", true);
        assertThat(member.called("new", ELSEWHERE, 0)).isEqualTo(Verdict.REFUSE);
        assertThat(member.movedTo()).isEmpty();
        member.disconnected();
        assertThat(member.called("new", ELSEWHERE, 20)).isEqualTo(Verdict.ADMIT);
        assertThat(member.movedTo()).isEqualTo(ELSEWHERE);
        member.hungUp();
        assertThat(member.movedTo()).isEmpty();
    }

    @Test
    void aCopyThatRanBesideTheOriginalIsNotFollowedWhileThatRestarts() {
        member.connected("original", true);
        assertThat(member.called("same flags", LISTED, 0)).isEqualTo(Verdict.REFUSE);
        assertThat(member.called("copy", ELSEWHERE, 0)).isEqualTo(Verdict.REFUSE);
        assertThat(member.called("copy", ELSEWHERE, 10)).isEqualTo(Verdict.REFUSE);
        member.disconnected();
        assertThat(member.called("restarted copy", ELSEWHERE, 11)).isEqualTo(Verdict.REFUSE);
        assertThat(member.called("restarted original", LISTED, 12)).isEqualTo(Verdict.ADMIT);
        member.listedElsewhere();
        assertThat(member.called("restarted copy", ELSEWHERE, 13)).isEqualTo(Verdict.ADMIT);
    }

    @Test
    void theOriginalGetsItsPlaceBack() {
        assertThat(member.called("copy", ELSEWHERE, 0)).isEqualTo(Verdict.ADMIT);
        member.connected("copy", false);
        assertThat(member.called("original", LISTED, 1)).isEqualTo(Verdict.ADMIT_ORIGINAL);
        member.disconnected();
        assertThat(member.called("copy", ELSEWHERE, 2)).isEqualTo(Verdict.REFUSE);
        assertThat(member.movedTo()).isEmpty();
    }

    @Test
    void aStaleFlagChangesNothing() {
        member.connected("original", true);
        assertThat(member.called("original", ELSEWHERE, 0)).isEqualTo(Verdict.ADMIT);
        assertThat(member.movedTo()).isEmpty();
    }
}
