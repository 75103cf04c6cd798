package io.garboard.undelete.history;

import java.time.Instant;

/** The moment whose state is restored. */
public sealed interface Point {
    /** Just before the selection's most recent deletion began. */
    record BeforeDeletion() implements Point {}

    record AtRevision(long revision) implements Point {}

    /** The last revision that is known to be from this time or earlier. */
    record AtTime(Instant time) implements Point {}
}
