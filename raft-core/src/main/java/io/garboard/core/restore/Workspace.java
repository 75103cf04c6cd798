package io.garboard.core.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A directory for a restore's temporary files, on a volume that the restore must not fill. Thread-safe. */
public final class Workspace {

    /**
     * The disk space to keep free by default. It exceeds what is written between two checks of the free space, because
     * a backend may report a completely full disk as a plain I/O error.
     */
    private static final long MARGIN_BYTES = 32L << 20;

    private static final long CHECK_EVERY_BYTES = 1 << 20;

    private final Path directory;
    private final long reserveBytes;
    private final AtomicLong uncheckedBytes = new AtomicLong();

    /** Thrown when the local volume lacks space, so retrying with another backup file would not help. */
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

    /** Accounts for a write, and checks the free space once per MiB. Call before writing the bytes. */
    public void claim(long bytes) throws IOException {
        if (uncheckedBytes.addAndGet(bytes) >= CHECK_EVERY_BYTES) {
            uncheckedBytes.set(0);
            require(bytes);
        }
    }

    /** Throws {@link NoSpaceException} if writing {@code bytes} more would leave less than the reserve free. */
    public void require(long bytes) throws IOException {
        // Avoids Files.getFileStore, which reads the mount table on every call.
        long free = directory.toFile().getUsableSpace();
        if (free - bytes < reserveBytes) {
            throw new NoSpaceException(
                    "not enough disk space in " + directory + ": " + (free >> 20) + " MiB are left, of which "
                            + (reserveBytes >> 20) + " must stay free. Free some space, or enlarge the volume",
                    null);
        }
    }
}
