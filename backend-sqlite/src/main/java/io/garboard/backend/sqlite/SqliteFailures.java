package io.garboard.backend.sqlite;

import io.garboard.spi.storage.FileFailures;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Translates SQLite and file system errors into {@link StorageException}s with advice for the operator. */
final class SqliteFailures {

    /** SQLite's primary result codes, the low byte of the extended codes: https://sqlite.org/rescode.html */
    private static final int ERROR = 1;

    private static final int BUSY = 5;
    private static final int LOCKED = 6;
    private static final int NO_MEMORY = 7;
    private static final int IO_ERROR = 10;
    private static final int CORRUPT = 11;
    private static final int FULL = 13;
    private static final int CANNOT_OPEN = 14;
    private static final int PROTOCOL = 15;
    private static final int TOO_BIG = 18;
    private static final int NOT_A_DATABASE = 26;

    private SqliteFailures() {}

    /**
     * Translates an exception from the JDBC driver.
     *
     * @param operation the failed operation, for the message, such as "commit to" or "read from"
     */
    static StorageException of(SQLException e, String operation, Database database) {
        return of(e, operation, database.file(), isDamage(e) && database.isCorrupt());
    }

    /**
     * Translates a failure to open the write connection. Its statements fit every intact database, so SQLite's generic
     * error means a corrupt schema, such as a changed column name, which passes the integrity check.
     */
    static StorageException ofOpening(SQLException e, Database database) {
        return (e.getErrorCode() & 0xff) == ERROR
                ? StorageException.damage(corruption(database.file(), "its schema is invalid: " + e.getMessage()), e)
                : of(e, "open", database);
    }

    static String corruption(Path file, String what) {
        return "database " + file + " is corrupt: " + what + ": restore from a backup or from another member";
    }

    /** Translates a failure to write a new file, which is no proof that stored data is corrupt. */
    static StorageException ofNewFile(SQLException e, String operation, Path file) {
        return of(e, operation, file, false);
    }

    private static StorageException of(SQLException e, String operation, Path file, boolean corrupt) {
        Kind kind = kind(e, file);
        String what = "cannot " + operation + " " + file + ": " + e.getMessage();
        return switch (kind) {
            case FULL ->
                new StorageException(
                        kind, what + ": make room on the disk, or raise " + SqliteOptions.MAX_SIZE.name(), e);
            case TRANSIENT -> new StorageException(kind, what + ": a retry may succeed", e);
            case CORRUPT, REFUSED ->
                corrupt
                        ? StorageException.damage(what + ": restore from a backup or from another member", e)
                        : new StorageException(kind, what + ": check the disk, its mount and its permissions", e);
        };
    }

    static StorageException of(IOException e, String operation, Path file) {
        return FileFailures.of(e, "cannot " + operation + " " + file, file);
    }

    /** Returns whether the cause is SQLite's failure to fsync a file or directory. */
    static boolean isFailedFsync(StorageException failure) {
        return failure.getCause() instanceof SQLiteException e
                && (e.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_FSYNC
                        || e.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_DIR_FSYNC);
    }

    static boolean isDamage(SQLException e) {
        int code = e.getErrorCode() & 0xff;
        return code == CORRUPT || code == NOT_A_DATABASE;
    }

    private static Kind kind(SQLException e, Path file) {
        return switch (e.getErrorCode() & 0xff) {
            case FULL, TOO_BIG -> Kind.FULL;
            case BUSY, LOCKED, NO_MEMORY, PROTOCOL -> Kind.TRANSIENT;
            case IO_ERROR, CANNOT_OPEN -> FileFailures.kindOfUnexplained(file);
            default -> Kind.CORRUPT;
        };
    }
}
