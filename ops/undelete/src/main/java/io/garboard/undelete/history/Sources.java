package io.garboard.undelete.history;

import io.garboard.undelete.cluster.LiveCluster;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Where history is read from.
 *
 * @param withMember false if the saved segments need not be of the live cluster's history, which is then not read
 */
public record Sources(LiveCluster cluster, boolean withMember, Saved saved) {

    /** Opened only when needed, so that the last minutes can be read while the backup store is down. */
    public interface Saved {
        /** Newest first. */
        List<Segment> segments() throws IOException;
    }

    /** The saved segments that cover the time from {@code since} on, newest first. */
    List<Segment> savedSince(Instant since) throws IOException {
        List<Segment> segments = new ArrayList<>();
        for (Segment segment : saved.segments()) {
            segments.add(segment);
            if (!segment.bounds().baseTime().isAfter(since)) {
                break;
            }
        }
        return segments;
    }
}
