package io.garboard.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.error.EtcdError;
import io.garboard.core.raft.HardState;
import io.garboard.core.raft.Membership;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.RaftConfig;
import io.garboard.core.raft.RaftCore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Member 1 of three; a tick is 100 ms, an election timeout 10 ticks. */
class TimeoutCauseTest {

    private static final NodeConfig CONFIG =
            NodeConfig.of(77, 1).withTimes(100, 1000).withPreVote(false);
    private static final long TICK_NANOS = 100_000_000;

    private final InstantLog log = new InstantLog();
    private final RaftCore core = new RaftCore(
            RaftConfig.of(1, 10, false), new Random(1), log, HardState.INITIAL, Membership.ofVoters(1L, 2L, 3L), 0);
    private final Map<Long, Long> activeSince = new HashMap<>();
    private final NodeState state = new NodeState(0, 1, 0);
    private long nowNanos;
    private final NodeState.Publisher publisher =
            new NodeState.Publisher(CONFIG, state, core, () -> nowNanos, () -> {});
    private final TimeoutCause cause = new TimeoutCause(CONFIG, state, new Transport() {
        @Override
        public void send(List<Message> messages) {}

        @Override
        public long activeSinceNanos(long memberId) {
            return activeSince.getOrDefault(memberId, 0L);
        }
    });

    @BeforeEach
    void publish() {
        publisher.publish();
    }

    private void pass(int ticks) {
        nowNanos += ticks * TICK_NANOS;
    }

    private void leaderIs(long memberId, long term) {
        core.step(new Message.HeartbeatRequest(memberId, 1, term, 0, 0));
        core.ready(0);
        publisher.publish();
    }

    private void lead() {
        while (core.ready(0).messagesAfterPersist().isEmpty()) {
            core.tick();
        }
        core.step(new Message.VoteResponse(2, 1, core.term(), false, true));
        assertThat(core.leaderId()).isEqualTo(1);
        publisher.publish();
    }

    private EtcdError of(long startTick) {
        return cause.of(nowNanos - startTick * TICK_NANOS, nowNanos);
    }

    @Test
    void timeoutWithoutLeaderHasNoSpecificCause() {
        pass(30);
        assertThat(of(10)).isEqualTo(EtcdError.TIMEOUT);
        assertThat(cause.ofUnsent(20 * TICK_NANOS, nowNanos)).isEqualTo(EtcdError.DEADLINE_EXCEEDED);
    }

    @Test
    void requestShortlyBeforeElectionTimesOutAsLeaderLost() {
        pass(50);
        leaderIs(2, 3);
        activeSince.put(2L, 1L);
        pass(20);
        assertThat(of(49)).isEqualTo(EtcdError.TIMEOUT_LEADER_LOST);
        assertThat(of(31)).isEqualTo(EtcdError.TIMEOUT_LEADER_LOST);
        assertThat(of(30)).isEqualTo(EtcdError.TIMEOUT);
        assertThat(of(50)).isEqualTo(EtcdError.TIMEOUT);
        assertThat(cause.ofUnsent(21 * TICK_NANOS, nowNanos)).isEqualTo(EtcdError.TIMEOUT_LEADER_LOST);
    }

    @Test
    void followerDisconnectedFromLeaderReportsConnectionLost() {
        leaderIs(2, 3);
        pass(100);
        assertThat(of(90)).isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
        activeSince.put(2L, 95 * TICK_NANOS);
        assertThat(of(90)).isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
        assertThat(of(96)).isEqualTo(EtcdError.TIMEOUT);
    }

    @Test
    void leaderDisconnectedFromMajorityReportsConnectionLost() {
        lead();
        pass(100);
        assertThat(of(90)).isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
        activeSince.put(3L, 95 * TICK_NANOS);
        assertThat(of(90)).isEqualTo(EtcdError.TIMEOUT_CONNECTION_LOST);
        activeSince.put(3L, 80 * TICK_NANOS);
        assertThat(of(90)).isEqualTo(EtcdError.TIMEOUT);
    }
}
