package io.garboard.proxy.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.proxy.peer.PeerLocator.Verdict;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerLocatorTest {

    private static final List<String> LISTED = List.of();
    private static final List<String> ELSEWHERE = List.of("https://elsewhere:2380");

    private final PeerLocator member = new PeerLocator(10);

    @Test
    void aMemberIsFollowedOnceItsOldConnectionIsDead() {
        member.connected("old", true);
        assertThat(member.checkCaller("new", ELSEWHERE, 0)).isEqualTo(Verdict.REFUSE);
        assertThat(member.movedTo()).isEmpty();
        member.disconnected();
        assertThat(member.checkCaller("new", ELSEWHERE, 20)).isEqualTo(Verdict.ADMIT);
        assertThat(member.movedTo()).isEqualTo(ELSEWHERE);
        member.inboundStreamClosed();
        assertThat(member.movedTo()).isEmpty();
    }

    @Test
    void aCopyThatRanBesideTheOriginalIsNotFollowedWhileThatRestarts() {
        member.connected("original", true);
        assertThat(member.checkCaller("same flags", LISTED, 0)).isEqualTo(Verdict.REFUSE);
        assertThat(member.checkCaller("copy", ELSEWHERE, 0)).isEqualTo(Verdict.REFUSE);
        assertThat(member.checkCaller("copy", ELSEWHERE, 10)).isEqualTo(Verdict.REFUSE);
        member.disconnected();
        assertThat(member.checkCaller("restarted copy", ELSEWHERE, 11)).isEqualTo(Verdict.REFUSE);
        assertThat(member.checkCaller("restarted original", LISTED, 12)).isEqualTo(Verdict.ADMIT);
        member.peerUrlsUpdated();
        assertThat(member.checkCaller("restarted copy", ELSEWHERE, 13)).isEqualTo(Verdict.ADMIT);
    }

    @Test
    void theOriginalGetsItsPlaceBack() {
        assertThat(member.checkCaller("copy", ELSEWHERE, 0)).isEqualTo(Verdict.ADMIT);
        member.connected("copy", false);
        assertThat(member.checkCaller("original", LISTED, 1)).isEqualTo(Verdict.ADMIT_ORIGINAL);
        member.disconnected();
        assertThat(member.checkCaller("copy", ELSEWHERE, 2)).isEqualTo(Verdict.REFUSE);
        assertThat(member.movedTo()).isEmpty();
    }

    @Test
    void aStaleFlagChangesNothing() {
        member.connected("original", true);
        assertThat(member.checkCaller("original", ELSEWHERE, 0)).isEqualTo(Verdict.ADMIT);
        assertThat(member.movedTo()).isEmpty();
    }
}
