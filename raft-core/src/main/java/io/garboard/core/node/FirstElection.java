package io.garboard.core.node;

import io.garboard.core.raft.RaftCore;

/**
 * Shortens the wait for the first election after startup ({@code --initial-election-tick-advance}). Once a quorum is
 * reachable and no leader is known, the election timer is advanced to two ticks before the timeout. An existing leader
 * may take longer than that to reconnect, so this is done only with pre-vote, which does not depose it.
 *
 * <p>Confined to the Raft loop. Source: etcd's {@code adjustTicks} (server/etcdserver/server.go), which does not
 * require pre-vote.
 */
final class FirstElection {

    private static final int TICKS_LEFT = 2;

    private final NodeConfig config;
    private final NodeState state;
    private final RaftCore core;
    private final Transport transport;
    private int ticks;
    private boolean over;

    FirstElection(NodeConfig config, NodeState state, RaftCore core, Transport transport) {
        this.config = config;
        this.state = state;
        this.core = core;
        this.transport = transport;
        this.over = !config.advancesFirstElection() || !config.preVote();
    }

    /** Call on every tick, after {@link RaftCore#tick}. */
    void tick() {
        ticks++;
        over |= core.leaderId() != 0 || ticks >= config.electionTicks();
        if (!over && isQuorumReached()) {
            over = true;
            for (int passed = ticks; passed < config.electionTicks() - TICKS_LEFT; passed++) {
                core.tick();
            }
        }
    }

    private boolean isQuorumReached() {
        long reached = state.membership.voters().stream()
                .filter(voter -> voter == config.memberId() || transport.activeSinceNanos(voter) != 0)
                .count();
        return reached >= state.membership.quorum();
    }
}
