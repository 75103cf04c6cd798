package io.garboard.core.service;

/** The changes that the backups do not have yet, and that a compaction would take from them. */
@FunctionalInterface
public interface PendingChanges {

    enum State {
        /** Another member writes the backups. */
        NOT_WRITER,
        /** They are only in the key space. */
        READING,
        /** The next step is the backup store's. */
        AWAITING_STORE,
        /** They are stored, or waiting would not help. */
        SETTLED
    }

    /** Starts to save the changes up to a revision, unless that has begun, and returns how far it is. Any thread; never blocks. */
    State save(long revision);
}
