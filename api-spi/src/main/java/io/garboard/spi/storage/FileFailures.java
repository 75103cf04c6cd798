package io.garboard.spi.storage;

import io.garboard.spi.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/** What an error of the file system means for a storage, and what an operator can do about it. */
public final class FileFailures {

    /** No engine writes less at a time. */
    private static final long ROOM_BYTES_MIN = 1 << 20;

    private FileFailures() {}

    /**
     * The exception for the caller.
     *
     * @param what could not be done, as the beginning of a sentence: "cannot read /data/file"
     * @param file that was to be read or written, or its directory
     */
    public static StorageException of(IOException failure, String what, Path file) {
        Kind kind = saysNoRoom(failure) ? Kind.FULL : kindOfUnexplained(file);
        String advice =
                switch (kind) {
                    case FULL -> "free some disk space";
                    case REFUSED -> "give the server's user read and write permission";
                    case CORRUPT, TRANSIENT -> "check the disk";
                };
        return new StorageException(kind, what + ": " + failure + ": " + advice, failure);
    }

    /** The JDK has no exception of its own for a full disk; the reason is the system's text. */
    private static boolean saysNoRoom(IOException failure) {
        String reason = failure instanceof FileSystemException e ? e.getReason() : failure.getMessage();
        return reason != null
                && (reason.contains("No space left") || reason.contains("quota") || reason.contains("too large"));
    }

    /**
     * What an error means that comes without a reason, as some engines have it: FULL if the disk has hardly any room,
     * REFUSED if this process may not read and write the file, and otherwise CORRUPT.
     */
    public static Kind kindOfUnexplained(Path file) {
        if (Files.exists(file) && !(Files.isReadable(file) && Files.isWritable(file))) {
            return Kind.REFUSED;
        }
        try {
            Path there = Files.exists(file) ? file : file.toAbsolutePath().getParent();
            return there != null && Files.getFileStore(there).getUsableSpace() < ROOM_BYTES_MIN
                    ? Kind.FULL
                    : Kind.CORRUPT;
        } catch (IOException e) {
            return Kind.CORRUPT;
        }
    }
}
