package io.garboard.core.raft;

/** A member's role in its term (Raft paper, figure 4; for the pre-candidate, Raft thesis, section 9.6). */
public enum RoleKind {
    FOLLOWER,
    /** A member that asks whether it could win an election, without incrementing its term. */
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
}
