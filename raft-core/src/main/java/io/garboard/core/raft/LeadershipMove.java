package io.garboard.core.raft;

import java.util.Locale;

/** Why the leadership moved. The old leader reports it if it gave the leadership up, the new one if it took it. */
public enum LeadershipMove {
    REQUESTED("a client asked for it"),
    SHUTDOWN("the leader is shutting down"),
    REMOVED("the leader was removed from the cluster"),
    SLOW_DISK("the leader's WAL fsync is much slower than the other members'; check its disk"),
    APPLY_STALLED("the leader cannot apply entries; check its backend"),
    BROKEN_LINK("the leader cannot reach a member that its successor reaches; check the network"),
    CANNOT_COMMIT("the leader's heartbeats arrive, but its entries do not; check the MTU of its network"),
    QUORUM_LOST("the leader has not heard from a majority for an election timeout"),
    LEADER_EXITED("the leader's peer port refuses connections"),
    ELECTION_TIMEOUT("no leader was heard for an election timeout");

    private final String text;

    LeadershipMove(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }

    /** Returns the lower-case name used in logs and metrics. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
