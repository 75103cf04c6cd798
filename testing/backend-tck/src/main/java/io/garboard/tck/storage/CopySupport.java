package io.garboard.tck.storage;

import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Detects whether a backend overrides {@code copyTo}. Uses reflection, because a trial call could not tell a broken
 * override from the default method, which always fails.
 */
final class CopySupport {

    private static final Map<List<Object>, Boolean> DETECTED = new ConcurrentHashMap<>();

    private CopySupport() {}

    static boolean isImplemented(StateMachineStorageProvider provider, Map<String, String> options) {
        return DETECTED.computeIfAbsent(List.of(provider.getClass(), provider.name(), options), key -> {
            try {
                return storageClass(provider, options)
                                .getMethod("copyTo", Path.class)
                                .getDeclaringClass()
                        != StateMachineStorage.class;
            } catch (IOException | StorageException | NoSuchMethodException | RuntimeException e) {
                // Assume support, so that the rules run and report why the backend fails to open or close.
                return true;
            }
        });
    }

    private static Class<?> storageClass(StateMachineStorageProvider provider, Map<String, String> options)
            throws IOException, StorageException {
        Path directory = Files.createTempDirectory("garboard-tck");
        try (StateMachineStorage storage =
                provider.open(new StorageConfig(directory, Rules.TABLES, Fullness.DEFAULT_CAPACITY_BYTES, options))) {
            return storage.getClass();
        } finally {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
