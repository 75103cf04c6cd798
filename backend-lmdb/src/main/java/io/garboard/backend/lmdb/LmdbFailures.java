package io.garboard.backend.lmdb;

import io.garboard.spi.storage.FileFailures;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import org.lmdbjava.Env;
import org.lmdbjava.LmdbNativeException;
import org.lmdbjava.Txn;

/** Says in the SPI's terms, and in an operator's, what LMDB or the file system refused. */
final class LmdbFailures {

    private static final int EIO = 5;
    private static final int ENOMEM = 12;
    private static final int EFBIG = 27;
    private static final int ENOSPC = 28;
    private static final int EDQUOT = 122;
    private static final int MDB_PAGE_NOTFOUND = -30797;
    private static final int MDB_CORRUPTED = -30796;

    private LmdbFailures() {}

    /**
     * Translates what lmdbjava threw.
     *
     * @param doing what was tried, for the message: "commit to", "read from"
     */
    static StorageException of(RuntimeException e, String doing, Path file) {
        Kind kind = kind(e, file);
        String what = "cannot " + doing + " " + file + ": " + e.getMessage();
        return switch (kind) {
            case FULL -> new StorageException(kind, what + ": make room on the disk, or raise " + advice(e), e);
            case TRANSIENT -> new StorageException(kind, what + ": it may work the next time", e);
            case CORRUPT, REFUSED ->
                isDamage(e)
                        ? StorageException.damage(what + ": restore from a backup or from another member", e)
                        : new StorageException(kind, what + ": check the disk, its mount and its permissions", e);
        };
    }

    /** Translates an error of the file system itself. */
    static StorageException of(IOException e, String doing, Path file) {
        return FileFailures.of(e, "cannot " + doing + " " + file, file);
    }

    private static boolean isDamage(RuntimeException e) {
        int code = e instanceof LmdbNativeException failure ? failure.getResultCode() : 0;
        return code == MDB_PAGE_NOTFOUND || code == MDB_CORRUPTED;
    }

    private static Kind kind(RuntimeException e, Path file) {
        if (e instanceof Env.MapFullException || e instanceof Txn.TxFullException) {
            return Kind.FULL;
        }
        if (e instanceof Env.ReadersFullException) {
            return Kind.TRANSIENT;
        }
        int code = e instanceof LmdbNativeException failure ? failure.getResultCode() : 0;
        return switch (code) {
            case ENOSPC, EDQUOT, EFBIG -> Kind.FULL;
            // LMDB says so too when the system wrote only a part of what it was to write: the disk's last bytes.
            case EIO -> FileFailures.kindOfUnexplained(file);
            case ENOMEM -> Kind.TRANSIENT;
            default -> Kind.CORRUPT;
        };
    }

    private static String advice(RuntimeException e) {
        return e instanceof Env.MapFullException ? LmdbOptions.MAP_SIZE.name() : "the disk's size";
    }
}
