package io.garboard.spi.storage;

import java.io.Serial;
import java.nio.file.AccessDeniedException;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A failure of a backend. The message is for an operator: it says what was expected, names the directory, and says what
 * to do. It never contains a key or a value.
 */
public final class StorageException extends Exception {

    /** The kind of failure, which tells the caller the backend's state and whether a retry can help. */
    public enum Kind {
        /** Nothing changed; the same call may succeed later (a lock held for a moment, too many readers). */
        TRANSIENT,
        /**
         * The disk is full, or the backend has reached a limit of its own, such as its map size. Nothing of the batch
         * was applied, and the storage and its views stay usable. At its own limit, a backend must still accept a batch
         * that only deletes, and reserves space for that. On a full disk, it accepts one once space is free.
         */
        FULL,
        /**
         * Stored data is corrupt or unreadable, or an I/O error leaves its state unknown. The member must stop. It
         * rebuilds the backend without further checks only if {@link StorageException#isDamage} is true.
         */
        CORRUPT,
        /**
         * The storage cannot be opened or copied as requested: for example, the directory is another backend's, locked
         * or inaccessible, or an option is unknown or invalid. Nothing was changed.
         */
        REFUSED
    }

    @Serial
    private static final long serialVersionUID = 1;

    /**
     * Matches the messages of operating system errors: the C library's texts for EIO, ENOSPC, EDQUOT, ENOMEM, EACCES,
     * EPERM, EROFS, EMFILE and ESTALE, and the JDK's text for a failed mmap.
     */
    private static final Pattern SYSTEM_ERROR =
            Pattern.compile("Input/output error|I/O error|No space left|uota exceeded"
                    + "|Cannot allocate memory|Out of memory|Permission denied|Operation not permitted|Read-only file system"
                    + "|Too many open files|Stale file handle|Map failed");

    private static final int CAUSES_MAX = 16;

    private final Kind kind;
    private boolean damage;

    public StorageException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public StorageException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    /**
     * Creates a {@link Kind#CORRUPT} failure for stored bytes that are wrong, as opposed to an I/O error. If
     * {@link #isDamage} holds, the member abandons these files: it rebuilds the backend from its peers, or stays down.
     */
    public static StorageException damage(String message) {
        StorageException failure = new StorageException(Kind.CORRUPT, message);
        failure.damage = true;
        return failure;
    }

    /** Creates a failure for corrupt stored bytes, like {@link #damage(String)}, with a cause. */
    public static StorageException damage(String message, Throwable cause) {
        StorageException failure = new StorageException(Kind.CORRUPT, message, cause);
        failure.damage = true;
        return failure;
    }

    /**
     * Returns whether this exception came from {@link #damage(String)}, and neither it nor a cause reports an operating
     * system error. Such an error can be temporary, and hit every member at once. If this returns false for a CORRUPT
     * failure, the member verifies all rows at its next start, instead of rebuilding the backend right away.
     */
    public boolean isDamage() {
        return damage
                && Stream.<Throwable>iterate(this, Objects::nonNull, Throwable::getCause)
                        .limit(CAUSES_MAX)
                        .noneMatch(StorageException::isSystemError);
    }

    private static boolean isSystemError(Throwable failure) {
        return failure instanceof AccessDeniedException
                || failure instanceof OutOfMemoryError
                || SYSTEM_ERROR.matcher(String.valueOf(failure.getMessage())).find();
    }

    public Kind kind() {
        return kind;
    }
}
