package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * The selected keys as they were at one revision.
 *
 * @param time the last one known at that revision
 * @param source the name of the segment
 * @param warning empty unless the user may have meant another state
 */
public record PastState(
        long revision, @Nullable Instant time, String source, String warning, NavigableMap<ByteString, Key> keys) {

    /**
     * One key.
     *
     * @param version the last one without a {@code deletionTimestamp}; null if the segment starts too late to have one
     * @param terminating whether the object had a {@code deletionTimestamp} at the revision
     * @param decoded whether the value is a readable Kubernetes object
     */
    public record Key(Spool.@Nullable Stored version, boolean terminating, boolean decoded) {}
}
