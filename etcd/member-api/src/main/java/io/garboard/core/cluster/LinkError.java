package io.garboard.core.cluster;

/** The most recent failure of the connection to another member. */
public record LinkError(Kind kind, String text) {

    public enum Kind {
        /** The connection was refused: nothing listens at the peer's address. */
        REFUSED,
        /** The host name does not resolve. */
        DNS,
        TLS,
        /** The peer responded, but rejected this member. */
        REJECTED,
        /** The connection for Raft entries stopped responding, although the one for heartbeats works. */
        ENTRIES_LOST,
        /** A timeout, or a connection that broke. */
        OTHER
    }
}
