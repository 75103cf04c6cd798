package io.garboard.undelete.history;

import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.time.Instant;

/** A part of a cluster's history without gaps: the state at one revision, and every change from there to another. */
public interface Segment {

    /** Receives a scan: {@link #start}, then rows and times, then {@link #end} unless {@link #isDone} stops it. */
    interface Listener {
        /** Begins a scan. Rows up to {@code revision} are the initial state: they come first, in order per key. */
        void start(long revision) throws IOException;

        void row(Row row) throws IOException;

        /** Reports that the cluster was at this revision at this time. Called after the revision's rows. */
        void time(long revision, Instant time);

        void end(long revision) throws IOException;

        default boolean isDone() {
            return false;
        }
    }

    /** A segment's start time and last revision, as known from its backup file names without a download. */
    record Bounds(Instant baseTime, long lastRevision) {
        public static final Bounds UNKNOWN = new Bounds(Instant.MIN, Long.MAX_VALUE);
    }

    /** Returns a description for messages, such as "the snapshot saved.db". */
    String name();

    default Bounds bounds() {
        return Bounds.UNKNOWN;
    }

    void scan(Selection selection, Listener listener) throws IOException;
}
