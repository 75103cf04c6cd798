package io.garboard.core.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A directory for a restore's temporary files, on a volume that the restore must not fill. Thread-safe. */
public final class Workspace {

    /** More than is written between two checks. A backend may report a disk that is really full as an I/O error. */
    private static final long MARGIN_BYTES = 32L << 20;

    private static final long CHECK_EVERY_BYTES = 1 << 20;

    private final Path directory;
    private final long reserveBytes;
    private final AtomicLong uncheckedBytes = new AtomicLong();

    /** The fault is this machine's, so another backup file would not help. */
    public static final class NoSpaceException extends IOException {
        private static final long serialVersionUID = 1;

        public NoSpaceException(@Nullable String message, @Nullable Exception cause) {
            super(message, cause);
        }
    }

    public Workspace(Path directory) {
        this(directory, MARGIN_BYTES);
    }

    public Workspace(Path directory, long reserveBytes) {
        this.directory = directory;
        this.reserveBytes = reserveBytes;
    }

    public Path directory() {
        return directory;
    }

    /** Call it before writing so many bytes to the volume. */
    public void claim(long bytes) throws IOException {
        if (uncheckedBytes.addAndGet(bytes) >= CHECK_EVERY_BYTES) {
            uncheckedBytes.set(0);
            require(bytes);
        }
    }

    /** Fails unless so many more bytes leave the reserve free. */
    public void require(long bytes) throws IOException {
        // Files.getFileStore reads the mount table each time.
        long free = directory.toFile().getUsableSpace();
        if (free - bytes < reserveBytes) {
            throw new NoSpaceException(
                    "not enough disk space in " + directory + ": " + (free >> 20) + " MiB are left, of which "
                            + (reserveBytes >> 20) + " must stay free. Free some space, or enlarge the volume",
                    null);
        }
    }
}
