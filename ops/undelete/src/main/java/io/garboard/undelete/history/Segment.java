package io.garboard.undelete.history;

import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.time.Instant;

/** A part of a cluster's history without gaps: the state at one revision, and every change from there to another. */
public interface Segment {

    /** Called in this order: {@link #start}, rows and times, and {@link #end} unless the listener is done earlier. */
    interface Listener {
        /** Rows up to this revision make up the initial state. They come first, and each key's in order. */
        void start(long revision) throws IOException;

        void row(Row row) throws IOException;

        /** The cluster was at this revision at this time. Follows the revision's rows. */
        void time(long revision, Instant time);

        void end(long revision) throws IOException;

        default boolean isDone() {
            return false;
        }
    }

    /** What a backup's file names tell without a download. */
    record Bounds(Instant baseTime, long lastRevision) {
        public static final Bounds UNKNOWN = new Bounds(Instant.MIN, Long.MAX_VALUE);
    }

    /** For messages: "the snapshot saved.db". */
    String name();

    default Bounds bounds() {
        return Bounds.UNKNOWN;
    }

    void scan(Selection selection, Listener listener) throws IOException;
}
