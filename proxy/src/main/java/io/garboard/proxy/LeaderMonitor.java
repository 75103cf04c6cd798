package io.garboard.proxy;

import io.garboard.core.service.Member;
import io.garboard.proxy.call.ActiveCalls;

/**
 * Ends the streams that this member cannot serve. Streams that require a leader end only after three consecutive checks
 * without one, since reconnecting costs clients more than a short wait. Confined to the timer thread.
 */
final class LeaderMonitor {

    private static final int CHECKS_WITHOUT_LEADER_MAX = 3;

    private final Member member;
    private final ActiveCalls calls;
    private int checksWithoutLeader;

    LeaderMonitor(Member member, ActiveCalls calls) {
        this.member = member;
        this.calls = calls;
    }

    /** Ends the streams that this member cannot serve at present. Call once per election timeout. */
    void check() {
        checksWithoutLeader = member.hasLeader() ? 0 : checksWithoutLeader + 1;
        if (checksWithoutLeader >= CHECKS_WITHOUT_LEADER_MAX) {
            calls.leaderLost();
        } else {
            calls.leaderFound();
        }
        if (!member.unavailability().isEmpty()) {
            calls.failOverStreams();
        }
    }
}
