package io.garboard.lifecycle.restore;

import io.garboard.core.backup.SavedState;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.raft.LogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Reads the data directory of a stopped or killed member, including the WAL, without modifying it. */
public interface StoppedDirectory {

    /**
     * The state of a member, which the caller must close.
     *
     * @param voters the number of voters in the member's cluster; the state may list fewer
     * @param lastEntry the last entry of the WAL, or of the backend if that is later or the WAL is unreadable
     */
    record Content(SavedState state, int voters, LogPosition lastEntry) {}

    /** Decides which faults of the WAL are errors, and which are warnings. */
    enum Purpose {
        /** Refuses a WAL that is missing, is corrupt or has lost entries. */
        RESTORE,
        /** Reads only the backend, instead of failing, if the WAL is missing, corrupt or obsolete. */
        LENIENT_RESTORE,
        /** Reads the state that {@code --force-new-cluster} would serve. Fails if the WAL is behind the backend. */
        EXPORT
    }

    /**
     * Reads a member.
     *
     * @param work a directory for temporary files, with room for about three times the data
     */
    Content read(DataDir source, Path work, Purpose purpose, Consumer<String> warnings) throws IOException;
}
