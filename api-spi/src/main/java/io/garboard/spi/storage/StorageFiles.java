package io.garboard.spi.storage;

import io.garboard.spi.files.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;

/** What a backend does with files beside its engine, and the JDK does not do right away. */
public final class StorageFiles {

    private static final int PIECE_BYTES = 1 << 20;
    private static final String FORCE_FAILED = "force-failed";

    private StorageFiles() {}

    /**
     * Forces a file's content, or a directory's entries, to disk. A thread that is interrupted is served too, and stays
     * interrupted.
     *
     * <p>Not for a file on which an engine in this process holds POSIX locks: closing any descriptor of it gives them up.
     */
    public static void force(Path path) throws IOException {
        DurableFiles.fsync(path);
    }

    /**
     * Writes the beginning of a file once more as it is read, so that the next force puts it on disk. That takes more than
     * a force where one has failed before: Linux says so once, and then takes for written what is in its memory only. So a
     * backend calls {@link #noteFailedForce}, and whoever goes on, if {@link #hasFailedForce}, writes back what has not
     * certainly been forced, forces it, and calls {@link #forgetFailedForce}.
     *
     * <p>Nobody else may write there meanwhile. See {@link #force} for files with locks.
     *
     * @param sizeBytes at most so many
     */
    public static void writeBack(Path file, long sizeBytes) throws IOException {
        try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "rw")) {
            long size = Math.min(sizeBytes, content.length());
            byte[] piece = new byte[(int) Math.min(size, PIECE_BYTES)];
            for (long at = 0; at < size; at += piece.length) {
                int length = (int) Math.min(piece.length, size - at);
                content.seek(at);
                content.readFully(piece, 0, length);
                content.seek(at);
                content.write(piece, 0, length);
            }
        }
    }

    /** Leaves a file in the storage's directory that lives at least as long as the operating system's memory. */
    public static void noteFailedForce(Path directory) {
        try {
            Files.write(directory.resolve(FORCE_FAILED), new byte[0]);
        } catch (IOException e) {
            // The failure itself is reported, and ends the process.
        }
    }

    /** Whether a force has failed since the last that was known to work. */
    public static boolean hasFailedForce(Path directory) {
        return !Files.notExists(directory.resolve(FORCE_FAILED));
    }

    public static void forgetFailedForce(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(FORCE_FAILED));
    }

    /**
     * The first of {@code candidates} from which the system would load a native library: it is writable and not mounted
     * noexec. One that does not exist is created.
     *
     * @deprecated use {@link ExtractionDirectory}, which also removes the extracted files
     */
    @Deprecated
    public static Optional<Path> firstExecutable(List<Path> candidates) {
        for (Path directory : candidates) {
            try {
                if (ExtractionDirectory.allowsExecution(Files.createDirectories(directory))) {
                    return Optional.of(directory);
                }
            } catch (IOException e) {
                // Not writable: try the next.
            }
        }
        return Optional.empty();
    }

    /**
     * Lets nobody but the owner read or write {@code file}, where the file system knows of owners. Another user's file that
     * is shared only with its group, as Kubernetes' fsGroup does, stays as it is.
     */
    public static void protect(Path file) throws IOException {
        if (Files.getFileAttributeView(file, PosixFileAttributeView.class) == null) {
            return;
        }
        try {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        } catch (FileSystemException e) {
            // Only the owner may chmod.
            if (!PosixFilePermissions.fromString("rwxrwx---").containsAll(Files.getPosixFilePermissions(file))) {
                throw e;
            }
        }
    }

    /**
     * Fails before a copy could fill the file system. Keeps some room for the WAL and the commits that go on meanwhile.
     *
     * @throws StorageException FULL if {@code bytes} do not fit into {@code directory}
     */
    public static void requireSpace(Path directory, long bytes) throws StorageException {
        long neededBytes = bytes + Math.min(bytes, 128L << 20);
        long usableBytes;
        try {
            usableBytes = Files.getFileStore(directory).getUsableSpace();
        } catch (IOException e) {
            // Not every mount can tell. The copy fails by itself if it does not fit.
            return;
        }
        if (usableBytes < neededBytes) {
            throw new StorageException(
                    StorageException.Kind.FULL,
                    "a copy in " + directory + " needs " + neededBytes + " free bytes, and there are " + usableBytes
                            + ": free some disk space");
        }
    }
}
