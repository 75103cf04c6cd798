package io.garboard.core.snapshot;

/** The IDs of the local member and its cluster, for sending and receiving snapshots. */
public record SnapshotIdentity(long clusterId, long memberId) {}
