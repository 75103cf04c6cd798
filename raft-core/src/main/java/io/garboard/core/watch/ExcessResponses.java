package io.garboard.core.watch;

import io.garboard.core.watch.WatcherGroup.RangeWatchers;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the responses that are queued beyond the limit of all response queues. A stream whose transport waits gets
 * such a response, so that stalled streams do not stop it. But its transport may turn out to have no room. So only the
 * newest of these responses stay queued: older ones are withdrawn, and their watchers read them from history once
 * their transport asks again. Confined to the watch loop.
 */
final class ExcessResponses {

    /** Makes small responses count towards the next sweep, which bounds the number of entries. */
    private static final int ENTRY_BYTES = 1 << 10;

    /** A response whose events start at {@code fromRevision}, and its position in its stream's queue. */
    private record Entry(Watcher watcher, long fromRevision, SharedResponse response, long position) {}

    private final WatcherGroup watchers;
    private final WatchConfig config;
    private final WatchCounters counters;
    private final ArrayDeque<Entry> newestFirst = new ArrayDeque<>();
    private long bytesSinceSweep;
    private long bytesOfDispatch;

    /** The range at which the current dispatch has used up its share, or null if it has not. */
    private @Nullable RangeWatchers lastRange;

    ExcessResponses(WatcherGroup watchers, WatchConfig config, WatchCounters counters) {
        this.watchers = watchers;
        this.config = config;
        this.counters = counters;
    }

    /**
     * Returns whether the current dispatch may read previous values for this watcher. It may add about one queue's
     * capacity, and then only serves the range that it is at, whose watchers share their responses.
     */
    boolean admits(Watcher watcher) {
        return lastRange == null || lastRange.equals(watcher.range);
    }

    /** Records the response that has just been queued for the watcher. */
    void add(Watcher watcher, long fromRevision, SharedResponse response) {
        if (newestFirst.isEmpty() || !newestFirst.getFirst().response.equals(response)) {
            bytesOfDispatch += response.sizeBytes();
        }
        if (lastRange == null && bytesOfDispatch >= config.responseBytesMax()) {
            lastRange = watcher.range;
        }
        newestFirst.push(new Entry(watcher, fromRevision, response, watcher.stream.responses.position()));
        bytesSinceSweep += ENTRY_BYTES + response.sizeBytes();
    }

    /**
     * Withdraws all but the newest responses, of about one queue's capacity. Call only between dispatches, since it
     * moves watchers back to earlier revisions.
     */
    void trim() {
        bytesOfDispatch = 0;
        lastRange = null;
        if (newestFirst.isEmpty()) {
            return;
        }
        if (!counters.isBacklogFull(config)) {
            newestFirst.clear();
            bytesSinceSweep = 0;
        } else if (bytesSinceSweep >= config.responseBytesMax() / 4) {
            sweep();
            bytesSinceSweep = 0;
        }
    }

    private void sweep() {
        Set<SharedResponse> kept = new HashSet<>();
        long keptBytes = 0;
        for (Iterator<Entry> entries = newestFirst.iterator(); entries.hasNext(); ) {
            Entry entry = entries.next();
            HubStream.ResponseQueue queue = entry.watcher.stream.responses;
            if (!queue.holdsOnly(entry.position)) {
                entries.remove();
            } else if (keptBytes < config.responseBytesMax() || kept.contains(entry.response)) {
                keptBytes += kept.add(entry.response) ? entry.response.sizeBytes() : 0;
            } else {
                entries.remove();
                if (queue.withdraw(entry.position)) {
                    watchers.block(entry.watcher, entry.fromRevision);
                }
            }
        }
    }
}
