package io.garboard.lifecycle.restore;

import io.garboard.core.mvcc.RevisionBumps;

/** How far a restore moves the revision ahead. Any bump marks all history compacted. */
public sealed interface Bump {

    Bump NONE = new By(0);

    /** Adds this number to the revision. */
    record By(long revisions) implements Bump {}

    /**
     * Goes beyond every revision that a client can have seen; see {@link RevisionBumps}.
     *
     * @param highest the highest revision that is known apart from the restored data; 0 if there is none
     */
    record Auto(long highest) implements Bump {}

    /** Is {@link Auto}, except for the snapshot that begins an online migration. */
    record Default() implements Bump {}
}
