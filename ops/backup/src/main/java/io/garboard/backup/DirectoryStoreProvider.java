package io.garboard.backup;

import io.garboard.core.wal.BulkFile;
import io.garboard.spi.backup.BackupStore;
import io.garboard.spi.backup.BackupStoreProvider;
import io.garboard.spi.files.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * {@code type: directory}: a mounted disk, or a share. {@code path} is where, and must be there: an empty mount point
 * is none.
 */
public final class DirectoryStoreProvider implements BackupStoreProvider {

    private static final String PATH = "path";
    private static final String UNFINISHED = ".part";
    /** Whoever wrote at a file that has not changed for so long is gone. */
    private static final Duration ABANDONED = Duration.ofHours(1);

    /** Each page reads all names, but the attributes of only so many. */
    private static final int PAGE_FILES = 4_000;

    @Override
    public String name() {
        return "directory";
    }

    @Override
    public Set<String> options() {
        return Set.of(PATH);
    }

    @Override
    public BackupStore open(Map<String, String> options) throws IOException {
        String path = options.getOrDefault(PATH, "");
        if (path.isEmpty()) {
            throw new IOException("a directory backup store needs '" + PATH + "'");
        }
        return new DirectoryStore(Path.of(path));
    }

    private record DirectoryStore(Path directory) implements BackupStore {

        @Override
        public NewFile create(String name) throws IOException {
            Unfinished file = new Unfinished(directory.resolve(name));
            // It reads the whole directory, which is too much for each change file.
            if (!name.contains("_after-")) {
                deleteAbandoned(file.part);
            }
            return file;
        }

        /** By the clock of whoever keeps the directory: this file has just been made there. */
        private void deleteAbandoned(Path latest) throws IOException {
            Instant since = Instant.ofEpochMilli(latest.toFile().lastModified()).minus(ABANDONED);
            try (Stream<Path> files = Files.list(directory)) {
                for (Path file : files.filter(file -> file.toString().endsWith(UNFINISHED))
                        .toList()) {
                    if (Instant.ofEpochMilli(file.toFile().lastModified()).isBefore(since)) {
                        Files.deleteIfExists(file);
                    }
                }
            }
        }

        @Override
        public InputStream open(String name) throws IOException {
            try {
                return Files.newInputStream(directory.resolve(name));
            } catch (NoSuchFileException e) {
                // An unmounted share is an outage, not a lost file.
                if (!Files.isDirectory(directory)) {
                    throw new IOException(
                            name + " cannot be read: there is no directory " + directory
                                    + "; check the path and its mount",
                            e);
                }
                throw e;
            }
        }

        @Override
        public List<StoredFile> list() throws IOException {
            return list("", Integer.MAX_VALUE).files();
        }

        @Override
        public Page listAfter(String name) throws IOException {
            return list(name, PAGE_FILES);
        }

        private Page list(String after, int limit) throws IOException {
            List<StoredFile> stored = new ArrayList<>();
            TreeSet<String> names = new TreeSet<>();
            try (Stream<Path> files = Files.list(directory)) {
                files.map(file -> String.valueOf(file.getFileName()))
                        .filter(name -> name.compareTo(after) > 0 && !name.endsWith(UNFINISHED))
                        .forEach(name -> {
                            if (names.add(name) && names.size() > limit) {
                                names.pollLast();
                            }
                        });
                for (String name : names) {
                    Path file = directory.resolve(name);
                    // Files.isRegularFile would turn an I/O error into a missing file.
                    try {
                        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                        if (attributes.isRegularFile()) {
                            stored.add(new StoredFile(String.valueOf(file.getFileName()), attributes.size()));
                        }
                    } catch (NoSuchFileException e) {
                        // Deleted during the listing.
                    }
                }
            } catch (UncheckedIOException e) {
                throw new IOException(directory + " cannot be listed: " + e.getMessage(), e);
            }
            return new Page(List.copyOf(stored), names.size() == limit ? names.last() : "");
        }

        @Override
        public void delete(String name) throws IOException {
            Files.deleteIfExists(directory.resolve(name));
        }

        @Override
        public void close() {}
    }

    /** Lies beside its place until it is whole. */
    private static final class Unfinished extends BackupStore.NewFile {

        private final Path target;
        private final Path part;
        private final OutputStream out;

        Unfinished(Path target) throws IOException {
            this.target = target;
            // Of a name of its own, readable by the owner alone: a member that does not know yet that it leads no more
            // may be at it too.
            this.part = Files.createTempFile(target.resolveSibling("."), target.getFileName() + ".", UNFINISHED);
            this.out = BulkFile.newOutputStream(part);
        }

        @Override
        public void write(int value) throws IOException {
            out.write(value);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
        }

        @Override
        public void commit() throws IOException {
            out.close();
            try {
                // A file of this name says the same, and is not to be touched.
                Files.readAttributes(target, BasicFileAttributes.class);
            } catch (NoSuchFileException e) {
                DurableFiles.replace(part, target);
            }
        }

        @Override
        public void close() throws IOException {
            out.close();
            Files.deleteIfExists(part);
        }
    }
}
