package io.garboard.console.overview;

import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * How the backups of a cluster are.
 *
 * @param savedRevision up to which everything can be restored; 0 if nothing can
 * @param savedAt when that was saved; null if nothing is
 * @param provenRevision that was last restored as a test; 0 if none was
 * @param provenAt when that was; null if never
 */
public record BackupState(
        long savedRevision,
        @Nullable Instant savedAt,
        long provenRevision,
        @Nullable Instant provenAt) {

    /** Where that is known. */
    @FunctionalInterface
    public interface Source {

        /**
         * Looks into the store; may block.
         *
         * @return null if there is none
         */
        @Nullable
        BackupState read() throws IOException;
    }
}
