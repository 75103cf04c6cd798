package io.garboard.spi.storage;

import java.io.Serial;
import java.nio.file.AccessDeniedException;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A storage engine could not do what was asked. The message is for an operator: it says what was expected, names the
 * directory, and says what to do. It never contains a key or a value.
 */
public final class StorageException extends Exception {

    /** What the caller may assume, and do. */
    public enum Kind {
        /** Nothing changed; the same call may succeed later (a lock held for a moment, too many readers). */
        TRANSIENT,
        /**
         * The disk, the engine's map or a quota of the engine is full. Nothing of the refused batch is there; the storage
         * stays usable and views work. If it was a limit of the engine's own, a batch that only deletes is accepted at once
         * (the engine keeps room for that in reserve); if it was the disk, as soon as the disk has room again.
         */
        FULL,
        /**
         * Stored data is damaged or unreadable, or an I/O error leaves its state unknown. The member must stop. It replaces
         * the engine only for {@link StorageException#damage(String)}.
         */
        CORRUPT,
        /**
         * Cannot be opened as configured: another engine's directory, an unknown option, a bad value, a directory that
         * another process holds. Nothing was changed.
         */
        REFUSED
    }

    @Serial
    private static final long serialVersionUID = 1;

    /** The C library's texts for EIO, ENOSPC, EDQUOT, ENOMEM, EACCES, EPERM, EROFS, EMFILE and ESTALE, and the JDK's for mmap. */
    private static final Pattern ENVIRONMENT =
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
     * A {@link Kind#CORRUPT} failure because stored bytes are wrong, and not because of an I/O error. The member never uses
     * the engine again as it is: it rebuilds it from its peers, or stays down.
     */
    public static StorageException damage(String message) {
        StorageException failure = new StorageException(Kind.CORRUPT, message);
        failure.damage = true;
        return failure;
    }

    /** The same with a cause. */
    public static StorageException damage(String message, Throwable cause) {
        StorageException failure = new StorageException(Kind.CORRUPT, message, cause);
        failure.damage = true;
        return failure;
    }

    /**
     * Whether it was made by {@link #damage(String)}, and neither it nor a cause reports an error of the operating system. Such an
     * error can hit every member at once, and pass. After any other CORRUPT failure, the next start verifies all rows.
     */
    public boolean isDamage() {
        return damage
                && Stream.<Throwable>iterate(this, Objects::nonNull, Throwable::getCause)
                        .limit(CAUSES_MAX)
                        .noneMatch(StorageException::isOfEnvironment);
    }

    private static boolean isOfEnvironment(Throwable failure) {
        return failure instanceof AccessDeniedException
                || failure instanceof OutOfMemoryError
                || ENVIRONMENT.matcher(String.valueOf(failure.getMessage())).find();
    }

    public Kind kind() {
        return kind;
    }
}
