package io.garboard.proxy.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A value that is reloaded when its files change. Unusable contents leave the old value in place. Thread-safe. */
final class WatchedFiles<T> {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadingTls.class);

    interface Loader<T> {
        T load(List<PemFile> files) throws IOException;
    }

    private final List<Path> paths;
    private final Loader<T> loader;
    private volatile T value;
    private volatile @Nullable String failure;
    private List<PemFile> tried;

    WatchedFiles(List<Path> paths, Loader<T> loader) throws IOException {
        this.paths = paths;
        this.loader = loader;
        this.tried = read(paths);
        this.value = loader.load(tried);
    }

    private static List<PemFile> read(List<Path> paths) throws IOException {
        List<PemFile> files = new ArrayList<>();
        for (Path path : paths) {
            files.add(PemFile.read(path));
        }
        return files;
    }

    T get() {
        return value;
    }

    boolean hasFailed() {
        return failure != null;
    }

    synchronized void reloadIfChanged() {
        List<PemFile> before = tried;
        // Reset before reading, so that a file that goes missing counts as changed when it returns.
        tried = List.of();
        try {
            tried = read(paths);
            if (!tried.equals(before)) {
                value = loader.load(tried);
                failure = null;
                LOG.info("reloaded TLS files for new connections: {}", paths);
            }
        } catch (IOException | RuntimeException e) {
            String reason = String.valueOf(e.getMessage());
            if (!reason.equals(failure)) {
                failure = reason;
                LOG.error("failed to reload TLS files; the old ones stay in use: {}", reason);
            }
        }
    }
}
