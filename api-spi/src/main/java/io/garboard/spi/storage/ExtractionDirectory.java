package io.garboard.spi.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * An empty directory into which a backend extracts its native library from a jar. Close it as soon as the library is
 * loaded: the library stays mapped, and a process that is killed later leaves no file behind.
 */
public final class ExtractionDirectory implements AutoCloseable {

    private static final String NAME = "native";
    private static final long FREE_BYTES_MIN = 8 << 20;

    private final Path path;

    private ExtractionDirectory(Path path) {
        this.path = path;
    }

    /**
     * Creates the directory in the storage directory or, if that is full or mounted noexec, in {@code java.io.tmpdir}.
     *
     * @param storageDirectory must be locked by this process, because the files that a killed process has extracted
     *     there are deleted
     * @throws IOException with advice for the operator, if a library can be loaded from neither location
     */
    public static ExtractionDirectory create(Path storageDirectory) throws IOException {
        return create(storageDirectory, FREE_BYTES_MIN);
    }

    /**
     * Creates the directory like {@link #create(Path)}, for a library of more than 8 MiB.
     *
     * @param freeBytesMin the free space below which the storage directory counts as full
     */
    public static ExtractionDirectory create(Path storageDirectory, long freeBytesMin) throws IOException {
        ExtractionDirectory inStorage = new ExtractionDirectory(storageDirectory.resolve(NAME));
        inStorage.close();
        if (Files.getFileStore(storageDirectory).getUsableSpace() >= freeBytesMin) {
            Files.createDirectory(inStorage.path);
            if (allowsExecution(inStorage.path)) {
                return inStorage;
            }
            inStorage.close();
        }
        Path parent = Path.of(System.getProperty("java.io.tmpdir", "/tmp"));
        ExtractionDirectory temporary = new ExtractionDirectory(Files.createTempDirectory(parent, "garboard-"));
        if (allowsExecution(temporary.path)) {
            return temporary;
        }
        temporary.close();
        throw new IOException("neither " + storageDirectory + " nor " + parent
                + " has free space and allows execution: set -Djava.io.tmpdir to a directory that is"
                + " not mounted noexec");
    }

    private static boolean allowsExecution(Path directory) throws IOException {
        Path probe = Files.createTempFile(directory, "garboard-", ".probe");
        // On a noexec mount, isExecutable is false for every file, whatever its mode.
        boolean isExecutable = probe.toFile().setExecutable(true) && Files.isExecutable(probe);
        Files.delete(probe);
        return isExecutable;
    }

    public Path path() {
        return path;
    }

    /** Deletes the directory and its files, if it exists. */
    @Override
    public void close() throws IOException {
        if (Files.isDirectory(path)) {
            try (Stream<Path> files = Files.list(path)) {
                for (Path file : (Iterable<Path>) files::iterator) {
                    Files.delete(file);
                }
            }
            Files.delete(path);
        }
    }
}
