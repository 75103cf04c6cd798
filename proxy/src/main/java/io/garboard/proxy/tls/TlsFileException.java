package io.garboard.proxy.tls;

import java.io.IOException;
import java.io.Serial;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Signals that a certificate, key or CRL cannot be used. */
public final class TlsFileException extends IOException {

    @Serial
    private static final long serialVersionUID = 1;

    private final transient List<Path> files;

    TlsFileException(String message, @Nullable Throwable cause, Path... files) {
        super(message, cause);
        this.files = List.of(files);
    }

    public boolean concerns(Path file) {
        return files.contains(file);
    }
}
