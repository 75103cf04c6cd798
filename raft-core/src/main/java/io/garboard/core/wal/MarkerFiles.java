package io.garboard.core.wal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Flags recorded as the names of empty files in one directory. A name appears atomically, needs no free block, and has
 * no content that could be corrupted. Thread-safe.
 */
public record MarkerFiles(Disk disk, Path directory) {

    public boolean contains(String name) throws IOException {
        return disk.list(directory).contains(name);
    }

    /** Returns the names that start with {@code prefix}, sorted and with the prefix removed. */
    public List<String> suffixes(String prefix) throws IOException {
        return disk.list(directory).stream()
                .filter(name -> name.startsWith(prefix))
                .map(name -> name.substring(prefix.length()))
                .sorted()
                .toList();
    }

    /** Creates the marker file, and fsyncs the directory. */
    public void add(String name) throws IOException {
        disk.createDirectories(directory);
        disk.create(directory.resolve(name)).close();
        disk.fsyncDirectory(directory);
    }

    /** Durably deletes the marker file, if it exists. */
    public void remove(String name) throws IOException {
        if (contains(name)) {
            disk.delete(directory.resolve(name));
            disk.fsyncDirectory(directory);
        }
    }

    public void removeAll(String prefix) throws IOException {
        for (String suffix : suffixes(prefix)) {
            remove(prefix + suffix);
        }
    }
}
