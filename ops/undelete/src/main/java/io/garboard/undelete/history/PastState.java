package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The selected keys as they were at one revision.
 *
 * @param time the last known time at that revision; null if there is none
 * @param warning empty unless the user may have meant another state
 * @param beforeDeletion whether this revision was chosen because a deletion began in the next one
 * @param oldestSearched the oldest revision that was searched for deletions
 * @param deletions the deletions around the revision, which may be part of the same accident
 * @param encrypted the resources with objects that may be dependents, but that kube-apiserver has encrypted
 */
public record PastState(
        long revision,
        @Nullable Instant time,
        Segment segment,
        String warning,
        NavigableMap<ByteString, Key> keys,
        boolean beforeDeletion,
        long oldestSearched,
        List<Deletion> deletions,
        Set<String> encrypted) {

    public String source() {
        return segment.name();
    }

    /** Whether this state was read from the live cluster, whose next compaction may remove it. */
    public boolean isFromLiveCluster() {
        return segment instanceof MemberSegment;
    }

    /** Returns the nearby deletions that restoring this state does not undo. */
    public List<Deletion> otherDeletions() {
        Set<ByteString> undone = new HashSet<>();
        List<Deletion> others = new ArrayList<>();
        for (Deletion deletion : deletions) {
            Key key = keys.get(deletion.key());
            boolean isOfThisVersion =
                    key != null && key.version() != null && key.version().revision() <= deletion.intactAt();
            if (!isOfThisVersion || !undone.add(deletion.key())) {
                others.add(deletion);
            }
        }
        return others;
    }

    PastState with(NavigableMap<ByteString, Key> allKeys, List<Deletion> allDeletions, Set<String> resources) {
        return new PastState(
                revision, time, segment, warning, allKeys, beforeDeletion, oldestSearched, allDeletions, resources);
    }

    /**
     * The past state of one key.
     *
     * @param version the last version without a {@code deletionTimestamp}; null if the scanned history has none
     * @param terminating whether the object had a {@code deletionTimestamp} at the revision
     * @param decoded whether the value is a readable Kubernetes object
     */
    public record Key(Spool.@Nullable Stored version, boolean terminating, boolean decoded) {}
}
