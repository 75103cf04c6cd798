package io.garboard.spi.storage;

import io.garboard.spi.files.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The file {@code ENGINE} in a storage directory, which names the backend that owns the directory.
 *
 * <p>It contains the provider's name and a line feed, in ASCII. It is written, fsynced and renamed into place before
 * any other file, so a directory with data has a complete marker. The exception is a copy of a backend's files, which
 * gets its marker last: see {@link #mark}.
 */
public final class EngineMarker {

    /** The marker's file name; a backend must not use it for anything else. */
    public static final String FILE_NAME = "ENGINE";

    private static final String TEMPORARY_NAME = FILE_NAME + DurableFiles.TEMPORARY_SUFFIX;

    private EngineMarker() {}

    /**
     * Claims {@code directory} for the named backend. Marks an empty directory, and does nothing if the directory is
     * already marked with that name.
     *
     * @throws StorageException REFUSED if the directory belongs to another backend, is inaccessible, or has files but
     *     no marker; FULL if the disk has no space for the marker; CORRUPT for any other I/O error
     */
    public static void claim(Path directory, String backendName) throws StorageException {
        try {
            Optional<String> owner = owner(directory);
            if (owner.isEmpty()) {
                refuseUnmarked(directory, backendName);
                mark(directory, backendName);
            } else if (!owner.get().equals(backendName)) {
                throw new StorageException(
                        StorageException.Kind.REFUSED, belongsToAnother(directory, owner.get(), backendName));
            }
        } catch (IOException e) {
            throw FileFailures.of(e, "cannot read or write " + directory.resolve(FILE_NAME), directory);
        }
    }

    /** Returns the name of the backend that owns {@code directory}, or empty if there is no marker. */
    public static Optional<String> owner(Path directory) throws IOException {
        Path marker = directory.resolve(FILE_NAME);
        return Files.notExists(marker)
                ? Optional.empty()
                : Optional.of(
                        Files.readString(marker, StandardCharsets.US_ASCII).strip());
    }

    private static String belongsToAnother(Path directory, String owner, String asked) {
        return "storage directory " + directory + " was written by backend '" + owner + "', not '" + asked
                + "': start with --backend " + owner + ", or convert it with garboard server --backend " + asked;
    }

    private static void refuseUnmarked(Path directory, String backendName) throws IOException, StorageException {
        try (Stream<Path> files = Files.list(directory)) {
            if (files.anyMatch(file -> !file.endsWith(TEMPORARY_NAME))) {
                throw new StorageException(
                        StorageException.Kind.REFUSED,
                        "storage directory " + directory + " holds files but no " + FILE_NAME
                                + " marker, so it was not written by backend '" + backendName
                                + "': give an empty directory, or restore the marker with the file");
            }
        }
    }

    /**
     * Writes the marker, even if {@code directory} is not empty. Use this for a copy, after all its files are complete
     * and fsynced, so that an incomplete copy is refused instead of opened.
     */
    public static void mark(Path directory, String backendName) throws IOException {
        DurableFiles.write(directory.resolve(FILE_NAME), (backendName + "\n").getBytes(StandardCharsets.US_ASCII));
    }
}
