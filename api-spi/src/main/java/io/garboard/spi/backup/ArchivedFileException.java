package io.garboard.spi.backup;

import java.io.IOException;
import java.io.Serial;

/**
 * Thrown when a backup file is intact but in cold storage, so it cannot be read until an operator retrieves it. The
 * routine check of old backups' encryption keys skips such a file. A restore that needs it fails with this message.
 */
public final class ArchivedFileException extends IOException {

    @Serial
    private static final long serialVersionUID = 1;

    public ArchivedFileException(String message) {
        super(message);
    }
}
