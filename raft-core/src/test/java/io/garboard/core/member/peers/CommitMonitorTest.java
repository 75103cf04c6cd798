package io.garboard.core.member.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.peer.wire.PeerReachResponse;
import io.garboard.core.peer.wire.PeerResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Member 1 leads three voters in term 5, and has committed entry 100. */
class CommitMonitorTest {

    private static PeerResponse log(long index, long term, Long... reached) {
        return PeerResponse.newBuilder()
                .setReach(PeerReachResponse.newBuilder()
                        .setLastIndex(index)
                        .setLastTerm(term)
                        .addAllMemberIds(List.of(reached)))
                .build();
    }

    private static long successor(Map<Long, PeerResponse> responses) {
        return CommitMonitor.successor(responses, 2, 5, 100);
    }

    @Test
    void theLongestLogTakesOverIfNoEntryArrives() {
        assertThat(successor(Map.of(2L, log(100, 5, 2L, 3L), 3L, log(90, 5, 2L, 3L))))
                .isEqualTo(2);
        assertThat(successor(Map.of(2L, log(100, 4, 2L, 3L), 3L, log(103, 4, 2L, 3L))))
                .isEqualTo(3);
    }

    @Test
    void noSuccessorIsChosenWhileDisksCauseTheStall() {
        assertThat(successor(Map.of(2L, log(101, 5, 2L, 3L), 3L, log(100, 5, 2L, 3L))))
                .isZero();
        // A member with a hung fsync refuses to answer.
        assertThat(successor(Map.of(2L, log(100, 5, 2L)))).isZero();
        assertThat(successor(Map.of())).isZero();
    }

    @Test
    void unelectableMemberIsNotChosenAsSuccessor() {
        assertThat(successor(Map.of(2L, log(100, 5, 2L), 3L, log(100, 5, 3L)))).isZero();
    }
}
