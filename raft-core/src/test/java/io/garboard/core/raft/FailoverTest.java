package io.garboard.core.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Elections that need no timeout, or just one. */
class FailoverTest {

    private final CoreCluster cluster = CoreCluster.ofVoters(3);

    FailoverTest() {
        cluster.elect(1);
        assertThat(core(1).takeMove()).isEqualTo(LeadershipMove.ELECTION_TIMEOUT);
    }

    private RaftCore core(long id) {
        return cluster.member(id).core();
    }

    private void seesExit(long id) {
        core(id).reportPeerExited(1);
        cluster.member(id).pump();
    }

    @ParameterizedTest
    @CsvSource({
        "2,0,true",
        "3,0,true",
        "2,0,false",
        "3,0,false",
        "2,2,true",
        "2,3,true",
        "2,2,false",
        "2,3,false",
        "3,2,false"
    })
    void anExitIsFollowedByOneElectionWithoutATick(long first, long behind, boolean together) {
        cluster.cutOff(behind);
        cluster.member(1).propose("a");
        cluster.deliverAll();
        cluster.cutOff(1);

        seesExit(first);
        if (!together) {
            cluster.deliverAll();
        }
        seesExit(5 - first);
        cluster.deliverAll();

        long leader = core(2).leaderId();
        assertThat(leader).isIn(2L, 3L).isNotEqualTo(behind).isEqualTo(core(3).leaderId());
        assertThat(core(leader).term()).isEqualTo(core(1).term() + 1);
        assertThat(core(leader).takeMove()).isEqualTo(LeadershipMove.LEADER_EXITED);
    }

    @Test
    void falseLeaderExitSeenByOneFollowerDoesNotDeposeTheLeader() {
        long term = core(1).term();
        seesExit(2);
        cluster.deliverAll();
        cluster.tickAll(3 * CoreCluster.ELECTION_TICKS);
        assertThat(core(2).leaderId()).isOne();
        assertThat(core(2).term()).isEqualTo(term);
    }

    @Test
    void aDeafLeaderHandsOverAfterOneTimeout() {
        for (int i = 0; i < CoreCluster.ELECTION_TICKS; i++) {
            cluster.member(1).tick();
            cluster.deliver(message -> message.to() != 1);
        }
        assertThat(core(3).leaderId()).isEqualTo(2);
        assertThat(core(1).takeMove()).isEqualTo(LeadershipMove.QUORUM_LOST);
    }

    @Test
    void aMemberThatHasJustYieldedKeepsTheLeadership() {
        core(1).yieldLeadership(2, LeadershipMove.BROKEN_LINK);
        cluster.tickAll(2);
        assertThat(core(1).takeMove()).isEqualTo(LeadershipMove.BROKEN_LINK);
        cluster.member(2).transferLeadership(1);
        cluster.tickAll(2);

        core(1).yieldLeadership(2, LeadershipMove.BROKEN_LINK);
        cluster.tickAll(2);
        assertThat(core(2).leaderId()).isOne();
    }
}
