package io.garboard.core.service;

/** Lets a compaction wait until the backups have saved the changes that it would delete. */
@FunctionalInterface
public interface PendingChanges {

    enum State {
        /** Another member writes the backups. */
        NOT_WRITER,
        /** The changes have yet to be read from the key space. */
        READING,
        /** Saving is waiting for the backup store. */
        AWAITING_STORE,
        /** The changes are saved, or waiting would not help. */
        SETTLED
    }

    /** Starts saving the changes up to a revision if needed, and returns the progress. Thread-safe; never blocks. */
    State save(long revision);
}
