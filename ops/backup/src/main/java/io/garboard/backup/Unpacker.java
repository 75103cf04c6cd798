package io.garboard.backup;

import io.garboard.bolt.BoltSource;
import io.garboard.core.wal.BulkFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Keeps an unpacked backup file until it has been read. Called by several threads at once. */
@FunctionalInterface
public interface Unpacker {

    /** Consumes {@code content}. Closing the result frees its space. */
    BoltSource unpack(String name, InputStream content) throws IOException;

    /** Keeps files unlinked in a directory. */
    static Unpacker in(Path directory) {
        return (name, content) -> {
            Path local = directory.resolve(name);
            try {
                try (OutputStream out = BulkFile.newOutputStream(Files.createFile(local))) {
                    content.transferTo(out);
                }
                return BoltSource.open(local);
            } catch (IOException e) {
                if (Files.getFileStore(directory).getUsableSpace() < 1 << 20) {
                    throw new NoSpaceException(
                            "no space to unpack " + name + " in " + directory + ": free some and retry", e);
                }
                throw e;
            } finally {
                Files.deleteIfExists(local);
            }
        };
    }

    /** The fault is this machine's, so another backup file would not help. */
    final class NoSpaceException extends IOException {
        private static final long serialVersionUID = 1;

        public NoSpaceException(String message, IOException cause) {
            super(message, cause);
        }
    }
}
