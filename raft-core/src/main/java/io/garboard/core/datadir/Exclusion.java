package io.garboard.core.datadir;

import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A reason why a member must never rejoin its cluster under its id. The reason is recorded in the WAL directory before
 * the member exits, because the peer that supplied the evidence may be down at the next start.
 */
public enum Exclusion {
    LOST_DATA(
            Name.LOST_DATA,
            "has run before, but has lost its data: writes that it had acknowledged could be lost if it voted again"),
    DIVERGED(
            Name.DIVERGED,
            "has committed entries that the rest of its cluster lacks. To keep its data instead of theirs, stop them"
                    + " and start it with --force-new-cluster"),
    CLAIMED(
            Name.CLAIMED,
            "is a cluster of its own, but another running cluster lists its peer URL, so this node may have lost that"
                    + " cluster's data. To keep this member's own data instead, stop that cluster, and start this member"
                    + " once with --force-new-cluster");

    /** How a {@link #CLAIMED} member, whose data may be the only copy, joins the other cluster. */
    public static final String REJOIN_OTHER =
            "To join that cluster, remove this member there if it is listed (etcdctl member remove), add it again, move its data and WAL"
                    + " directories aside, and start it with --initial-cluster-state=existing; writes that only it has are then lost";

    private static final Logger LOG = LoggerFactory.getLogger(Exclusion.class);

    private final String prefix;
    private final String finding;

    Exclusion(Name marker, String finding) {
        this.prefix = marker.text();
        this.finding = finding;
    }

    /** Thrown at startup if an earlier run recorded that this member must not rejoin its cluster. */
    public static final class ExcludedException extends IOException {
        private static final long serialVersionUID = 1L;

        public ExcludedException(String message) {
            super(message);
        }
    }

    /** Writes this exclusion's marker file. A failure is only logged, since the member is about to exit anyway. */
    public void record(Markers.Wal markers, long memberId) {
        try {
            markers.exclude(this, memberId);
        } catch (IOException e) {
            LOG.error("cannot create {}; do not restart this member", fileName(memberId), e);
        }
    }

    public static void check(Markers.Wal markers, long memberId) throws IOException {
        Exclusion exclusion = markers.exclusion(memberId);
        if (exclusion != null) {
            throw new ExcludedException(exclusion.describe(markers.directory(), memberId));
        }
    }

    public String reason(long memberId) {
        return "member " + Long.toHexString(memberId) + " " + finding;
    }

    public String describe(Path wal, long memberId) {
        return "an earlier run recorded in " + wal + " that " + reason(memberId) + ". "
                + (this == CLAIMED
                        ? REJOIN_OTHER
                        : "To rejoin, remove it (etcdctl member remove " + Long.toHexString(memberId)
                                + "), add it again, and start it with empty data and WAL directories and"
                                + " --initial-cluster-state=existing");
    }

    String fileName(long memberId) {
        return prefix + Long.toHexString(memberId);
    }
}
