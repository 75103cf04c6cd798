package io.garboard.server.kit;

/**
 * How far a rotation of the CAs has come, and which files then use the next CAs. Whether a machine has the files of one
 * step or of the following one, every connection works.
 */
public enum Step {
    /** No rotation is under way. */
    NONE,
    /** The members trust both CAs. */
    TRUST,
    /** Clients trust both CAs. They and the peer ports have new certificates. */
    CLIENTS,
    /** The client ports have new certificates, and the members trust only the new CAs. */
    MEMBERS;

    boolean hasReached(Step other) {
        return compareTo(other) >= 0;
    }
}
