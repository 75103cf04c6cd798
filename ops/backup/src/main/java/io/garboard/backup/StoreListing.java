package io.garboard.backup;

import io.garboard.spi.backup.BackupStore;
import io.garboard.spi.backup.BackupStore.StoredFile;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Lists parts of a store, a page at a time. Names begin with their time, so a period is a range of names. */
final class StoreListing {

    /** Sorts after every name. */
    static final String END = "~";

    private StoreListing() {}

    /** Visits the files between two names. */
    static void forEach(BackupStore store, String after, String before, Consumer<StoredFile> visitor)
            throws IOException {
        String position = after;
        do {
            BackupStore.Page page = store.listAfter(position);
            page.files().stream()
                    .filter(file -> file.name().compareTo(before) < 0)
                    .forEach(visitor);
            position = page.resumeAfter();
        } while (!position.isEmpty() && position.compareTo(before) < 0);
    }

    static List<String> withPrefix(BackupStore store, String prefix) throws IOException {
        List<String> names = new ArrayList<>();
        forEach(store, prefix, prefix + END, file -> names.add(file.name()));
        return names;
    }

    /** Empty if the listing lacks this file. */
    static OptionalLong size(BackupStore store, String name) throws IOException {
        List<StoredFile> found = new ArrayList<>();
        forEach(store, name.substring(0, name.length() - 1), name + END, found::add);
        return found.stream()
                .filter(file -> file.name().equals(name))
                .mapToLong(StoredFile::sizeBytes)
                .findFirst();
    }

    static boolean isEmpty(BackupStore store) throws IOException {
        BackupStore.Page first = store.listAfter("");
        return first.files().isEmpty() && first.resumeAfter().isEmpty();
    }

    /** The stored sizes of these files; 0 for a missing one. */
    static Map<BackupFile, Long> sizes(BackupStore store, List<BackupFile> files) throws IOException {
        Map<BackupFile, Long> sizes = new HashMap<>();
        files.forEach(file -> sizes.put(file, 0L));
        List<Instant> times = files.stream().map(BackupFile::time).toList();
        if (!times.isEmpty()) {
            forEach(
                    store,
                    BackupFile.text(Collections.min(times)),
                    BackupFile.text(Collections.max(times)) + END,
                    stored ->
                            BackupFile.parse(stored.name()).ifPresent(file -> sizes.replace(file, stored.sizeBytes())));
        }
        return sizes;
    }
}
