package io.garboard.core.peer;

import io.garboard.core.membership.ClusterOrigin;
import io.garboard.core.raft.RaftPosition;

/** A member's Raft progress, as reported to a peer that has lost the tail of its WAL. */
public record PeerProgress(long memberId, ClusterOrigin origin, long appliedIndex, RaftPosition position) {}
