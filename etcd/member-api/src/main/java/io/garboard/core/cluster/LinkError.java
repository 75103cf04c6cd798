package io.garboard.core.cluster;

/** Why the connection to another member has failed last. */
public record LinkError(Kind kind, String text) {

    public enum Kind {
        /** Nothing listens there. */
        REFUSED,
        /** The host name does not resolve. */
        DNS,
        TLS,
        /** The member answered, and turned this one away. */
        REJECTED,
        /** Entries got no answer, although heartbeats did. */
        ENTRIES_LOST,
        /** A timeout, or a connection that broke. */
        OTHER
    }
}
