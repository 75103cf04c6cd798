package io.garboard.core.wal;

/** The cluster and member that own a WAL. Written to every segment, and checked when the segment is opened. */
public record WalIdentity(long clusterId, long memberId) {

    @Override
    public String toString() {
        return "member " + Long.toHexString(memberId) + " of cluster " + Long.toHexString(clusterId);
    }
}
