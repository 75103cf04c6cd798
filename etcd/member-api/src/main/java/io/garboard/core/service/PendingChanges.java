package io.garboard.core.service;

/** Lets a compaction wait until the backups have saved the changes that it would delete. */
@FunctionalInterface
public interface PendingChanges {

    enum State {
        /** This member does not write the backups. */
        NOT_WRITER,
        /** The changes have yet to be read from the key space. */
        READING,
        /** The backup of the changes is waiting for the backup store to respond. */
        AWAITING_STORE,
        /** The compaction may proceed: the changes are backed up, or waiting would not help. */
        SETTLED
    }

    /** Starts saving the changes up to a revision if needed, and returns the progress. Thread-safe; never blocks. */
    State save(long revision);
}
