package io.garboard.core.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VoteRefusalTest {

    @ParameterizedTest
    @CsvSource({"1, 99, false, HAS_LEADER", "-1, 99, false, STALE_TERM", "1, 0, true, STALE_LOG"})
    void aRefusalIsReportedOnceWithItsReason(int termsAhead, long logEnd, boolean transfer, VoteRefusal.Reason reason) {
        CoreCluster cluster = CoreCluster.ofVoters(3);
        cluster.elect(1);
        RaftCore voter = cluster.member(2).core();
        long term = voter.term() + termsAhead;
        Message request = new Message.VoteRequest(3, 2, term, false, logEnd, logEnd, transfer);

        voter.step(request);
        assertThat(voter.takeRefusal()).isEqualTo(new VoteRefusal(3, term, false, reason));
        voter.step(request);
        assertThat(voter.takeRefusal()).isNull();
    }
}
