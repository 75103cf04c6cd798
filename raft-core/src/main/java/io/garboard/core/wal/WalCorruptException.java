package io.garboard.core.wal;

import java.io.IOException;
import java.nio.file.Path;

/** The log is not what was written. The message is for the operator: where, what, and what to do. */
public final class WalCorruptException extends IOException {

    private static final long serialVersionUID = 1L;

    private static final String REMEDY =
            "Acknowledged writes may be missing, so this member must not continue. Restore the"
                    + " data directory from a backup; or, if the other members are a majority, remove this"
                    + " member from the cluster, empty its data directory and add it again as a new member.";

    private final String finding;

    WalCorruptException(Path file, long offset, String what) {
        this(file + " at byte " + offset + ": " + what);
    }

    private WalCorruptException(String finding) {
        super("WAL is corrupt: " + finding + ". " + REMEDY);
        this.finding = finding;
    }

    /** Where and what, without what to do. */
    public String finding() {
        return finding;
    }
}
