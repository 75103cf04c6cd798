package io.garboard.core.wal;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown if the WAL is corrupt. The message gives the operator the location, the problem and the remedy. */
public final class WalCorruptException extends IOException {

    private static final long serialVersionUID = 1L;

    private static final String REMEDY =
            "Acknowledged writes may be missing, so this member must not continue. If its cluster has a quorum without"
                    + " it, remove this member from the cluster, empty its data directory and add it again as a new member."
                    + " Otherwise restore a backup, which loses the writes since then, or keep what the backend has with"
                    + " garboard snapshot restore DATA-DIR --skip-hash-check.";

    private final String finding;

    WalCorruptException(Path file, long offset, String what) {
        this(file + " at byte " + offset + ": " + what);
    }

    private WalCorruptException(String finding) {
        super("WAL is corrupt: " + finding + ". " + REMEDY);
        this.finding = finding;
    }

    /** Returns the location and the kind of the corruption, without the remedy. */
    public String finding() {
        return finding;
    }
}
