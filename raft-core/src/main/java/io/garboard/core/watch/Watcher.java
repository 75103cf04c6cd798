package io.garboard.core.watch;

import io.garboard.core.watch.EventBatch.EncodedEvent;
import io.garboard.core.watch.WatcherGroup.RangeWatchers;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchCreateRequest.FilterType;

/**
 * One watcher and its position in the history. Confined to the watch loop.
 *
 * <p>Invariant: every event that it wants below revision {@link #next} has been queued for its stream, and no later
 * one.
 */
final class Watcher {

    /** How a watcher gets its next events. */
    enum State {
        /** The watcher is up to date, and gets events as they are published. */
        SYNCED,
        /** The watcher is behind, and is queued to read from history. */
        UNSYNCED,
        /** The watcher will read from history once its stream has room again. The name is etcd's. */
        VICTIM,
        /** The watcher gets no more events. */
        CANCELED;

        /** Returns whether a watcher in this state has to catch up from history. */
        boolean isBehind() {
            return this == UNSYNCED || this == VICTIM;
        }
    }

    /** The number of different {@link #variant}s. */
    static final int VARIANTS = 8;

    private static final int PREV_KV = 1;
    private static final int NO_PUT = 2;
    private static final int NO_DELETE = 4;

    final HubStream stream;
    final long id;
    final RangeWatchers range;
    /** The requested start revision; 0 means "from now on". */
    final long startRevision;

    final boolean fragment;
    final boolean progressNotify;
    /** The prev_kv flag and the filters, as bits. Watchers with the same range and variant share their responses. */
    final int variant;

    /** The watcher's state, changed only by {@link WatcherGroup}. {@code CANCELED} until the watcher is added. */
    State state = State.CANCELED;
    /** The first revision whose events may still be sent to this watcher. */
    long next;
    /** Whether to send the next periodic progress notification: false if events were sent in this period. */
    boolean progressDue = true;
    /** The index of this watcher in {@link RangeWatchers#synced}, while it is synced. */
    int syncedIndex = -1;

    Watcher(HubStream stream, long id, RangeWatchers range, WatchCreateRequest request) {
        this.stream = stream;
        this.id = id;
        this.range = range;
        this.startRevision = request.getStartRevision();
        this.fragment = request.getFragment();
        this.progressNotify = request.getProgressNotify();
        int wanted = request.getPrevKv() ? PREV_KV : 0;
        for (int i = 0; i < request.getFiltersCount(); i++) {
            FilterType filter = request.getFilters(i);
            wanted |= filter == FilterType.NOPUT ? NO_PUT : filter == FilterType.NODELETE ? NO_DELETE : 0;
        }
        this.variant = wanted;
    }

    boolean isSynced() {
        return state == State.SYNCED;
    }

    /** Returns whether this watcher is synced and does not start after {@code revision}. */
    boolean isCurrent(long revision) {
        return state == State.SYNCED && startRevision <= revision;
    }

    static boolean wantsPrevious(int variant) {
        return (variant & PREV_KV) != 0;
    }

    static boolean wants(int variant, EncodedEvent event) {
        return (variant & (event.isPut() ? NO_PUT : NO_DELETE)) == 0;
    }
}
