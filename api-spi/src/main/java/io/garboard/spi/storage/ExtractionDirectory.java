package io.garboard.spi.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * An empty directory that an engine's native library is extracted to, out of a jar. Close it as soon as the library is
 * loaded: the system keeps what it has loaded, and a process that is killed later leaves no file behind.
 */
public final class ExtractionDirectory implements AutoCloseable {

    private static final String NAME = "native";
    private static final long ROOM_BYTES = 8 << 20;

    private final Path path;

    private ExtractionDirectory(Path path) {
        this.path = path;
    }

    /**
     * Makes one in the storage directory or, if that is full or mounted noexec, in {@code java.io.tmpdir}.
     *
     * @param storageDirectory held by this process alone, so that what an earlier one left can be deleted: it was killed
     *     while it loaded the library
     * @throws IOException if the system would load a library from neither; says what to do
     */
    public static ExtractionDirectory create(Path storageDirectory) throws IOException {
        return create(storageDirectory, ROOM_BYTES);
    }

    /**
     * Like {@link #create(Path)}, for a library of more than 8 MiB.
     *
     * @param freeBytesMin with less free space, the storage directory counts as full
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

    static boolean allowsExecution(Path directory) throws IOException {
        Path probe = Files.createTempFile(directory, "garboard-", ".probe");
        // The answer is no for every file on a noexec mount, whatever its mode.
        boolean isExecutable = probe.toFile().setExecutable(true) && Files.isExecutable(probe);
        Files.delete(probe);
        return isExecutable;
    }

    public Path path() {
        return path;
    }

    /** Deletes it with the files in it, if it is there. */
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
