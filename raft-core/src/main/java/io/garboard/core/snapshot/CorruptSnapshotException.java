package io.garboard.core.snapshot;

import java.io.IOException;
import java.io.Serial;

/** Thrown if a snapshot is corrupt, incomplete, or in a format that this release cannot read. */
public final class CorruptSnapshotException extends IOException {

    @Serial
    private static final long serialVersionUID = 1;

    CorruptSnapshotException(String message) {
        super(message);
    }
}
