package io.garboard.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.raft.HardState;
import io.garboard.core.raft.Membership;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.RaftConfig;
import io.garboard.core.raft.RaftCore;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Member 1 of three, which has just started; an election timeout is 10 ticks. */
class FirstElectionTest {

    private static final int ELECTION_TICKS = 10;
    private static final int SEEDS = 200;
    private static final long NEVER = Long.MAX_VALUE;

    /** After how many ticks it stands for election, for many draws of its patience. */
    private static List<Integer> ticksToElection(boolean advances, long reachedFromTick, long leaderHeardAtTick) {
        return IntStream.range(0, SEEDS)
                .mapToObj(seed -> ticksToElection(seed, advances, reachedFromTick, leaderHeardAtTick))
                .toList();
    }

    private static int ticksToElection(int seed, boolean advances, long reachedFromTick, long leaderHeardAtTick) {
        int[] tick = {0};
        InstantLog log = new InstantLog();
        RaftCore core = new RaftCore(
                RaftConfig.of(1, ELECTION_TICKS, false),
                new Random(seed),
                log,
                HardState.INITIAL,
                Membership.ofVoters(1L, 2L, 3L),
                0);
        NodeConfig config = NodeConfig.of(77, 1).withTimes(100, 1000).withFirstElectionAdvanced(advances);
        NodeState state = new NodeState(0, 1, 0);
        new NodeState.Publisher(config, state, core, () -> 0, () -> {}).publish();
        FirstElection election = new FirstElection(config, state, core, new Transport() {
            @Override
            public void send(List<Message> messages) {}

            @Override
            public long activeSinceNanos(long memberId) {
                return memberId == 2 && tick[0] >= reachedFromTick ? 1 : 0;
            }
        });
        while (core.ready(0).messagesAfterPersist().stream().noneMatch(Message.VoteRequest.class::isInstance)) {
            if (tick[0]++ == leaderHeardAtTick) {
                core.step(new Message.HeartbeatRequest(3, 1, 1, 0, 0));
            }
            core.tick();
            election.tick();
        }
        return tick[0];
    }

    @Test
    void startingMemberCampaignsEarlyOnceAMajorityIsReachable() {
        assertThat(ticksToElection(true, 1, NEVER))
                .allMatch(ticks -> ticks >= 3)
                .contains(3, 4, 5);
        assertThat(ticksToElection(true, 5, NEVER)).allMatch(ticks -> ticks >= 7);
    }

    @Test
    void memberWaitsFullElectionTimeoutUnlessEarlyCampaignApplies() {
        assertThat(ticksToElection(true, NEVER, NEVER)).allMatch(ticks -> ticks >= ELECTION_TICKS);
        assertThat(ticksToElection(false, 1, NEVER)).allMatch(ticks -> ticks >= ELECTION_TICKS);
        assertThat(ticksToElection(true, 3, 1)).allMatch(ticks -> ticks > ELECTION_TICKS);
    }
}
