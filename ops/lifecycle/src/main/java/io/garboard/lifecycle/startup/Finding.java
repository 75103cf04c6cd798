package io.garboard.lifecycle.startup;

import io.garboard.core.wal.UnusableDataException;
import io.garboard.core.wal.WalCorruptException;
import io.garboard.spi.storage.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * What this process has learned about its data by trying to use it. It is not recorded: the next process tries again.
 *
 * @param cause null if no exception showed it
 */
public record Finding(Kind kind, String text, @Nullable Throwable cause) {

    public enum Kind {
        /** The engine has wrong bytes. */
        CORRUPT_ENGINE,
        /** A forced start found that a rebuild has not fetched everything. */
        INCOMPLETE_ENGINE,
        /** The member cannot repair it by itself. */
        UNUSABLE
    }

    /** The one place where a failure is classified. Null unless it is certainly the data's fault: an I/O error is not. */
    static @Nullable Finding of(Throwable failure, DirState state, boolean forced) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String text = String.valueOf(cause.getMessage());
            if (cause instanceof StorageException e && e.isDamage()) {
                return new Finding(Kind.CORRUPT_ENGINE, text, cause);
            } else if (cause instanceof UnusableDataException) {
                return new Finding(forced && state.rebuilding() ? Kind.INCOMPLETE_ENGINE : Kind.UNUSABLE, text, cause);
            } else if (cause instanceof WalCorruptException || isUnmarked(cause, state)) {
                return new Finding(Kind.UNUSABLE, text, cause);
            }
        }
        return null;
    }

    /** A backend refuses an engine that has lost the file with its name. */
    private static boolean isUnmarked(Throwable cause, DirState state) {
        return cause instanceof StorageException e
                && e.kind() == StorageException.Kind.REFUSED
                && state.engine() != DirState.Engine.ABSENT
                && state.backend().isEmpty();
    }

    Finding unusable() {
        return new Finding(Kind.UNUSABLE, text, cause);
    }
}
