package io.garboard.core.watch;

import io.garboard.core.mvcc.Event;
import io.garboard.core.mvcc.EventHistory;
import io.garboard.core.mvcc.EventHistory.Batch;
import io.garboard.core.mvcc.RevisionEvents;
import io.garboard.core.watch.EventBatch.EncodedEvent;
import io.garboard.core.watch.WatcherGroup.RangeWatchers;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.wire.WatchResponse;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts events into the queues of the streams that watch them: new ones for synced watchers, a batch of history for
 * unsynced ones. Confined to the watch loop.
 *
 * <p>Invariant: a synced watcher has, in its stream's queue or beyond, every event of its range up to {@link #revision},
 * unless it waits for a revision above. So a progress notification with that revision overtakes nothing.
 */
final class EventDispatcher {

    private static final Logger LOG = LoggerFactory.getLogger(EventDispatcher.class);

    /** What a watch id can add to a response. */
    private static final int ID_BYTES_MAX = 11;

    private final WatcherGroup watchers;
    private final EventHistory history;
    private final LongFunction<ResponseHeader> headers;
    private final long fragmentBytes;
    private final WatchConfig config;
    private final WatchCounters counters;
    private final WatchReads reads;
    /** The ranges that the events at hand fall into. */
    private final List<RangeWatchers> matched = new ArrayList<>();

    private long revision;

    /** @param history its current revision is where new events start: readers see it now */
    EventDispatcher(
            WatcherGroup watchers,
            EventHistory history,
            LongFunction<ResponseHeader> headers,
            WatchConfig config,
            WatchCounters counters,
            WatchReads reads) {
        this.reads = reads;
        this.watchers = watchers;
        this.history = history;
        this.headers = headers;
        this.fragmentBytes = config.fragmentBytes();
        this.config = config;
        this.counters = counters;
        this.revision = history.currentRevision();
    }

    /** The last revision whose events have been dispatched to synced watchers, or skipped. */
    long revision() {
        return revision;
    }

    /** Dispatches a new revision to synced watchers. */
    void dispatch(RevisionEvents change) throws StorageException {
        advance(change.revision(), change.revision());
        try {
            match(change, true);
            if (!matched.isEmpty()) {
                dispatchMatched(headers.apply(revision));
            }
        } finally {
            clearMatched();
        }
    }

    private void advance(long from, long to) {
        if (from <= revision) {
            throw new IllegalStateException("published revision " + from + " is not above revision " + revision);
        }
        revision = to;
    }

    private void match(RevisionEvents change, boolean synced) {
        List<Event> events = change.events();
        for (int i = 0; i < events.size(); i++) {
            EncodedEvent event = new EncodedEvent(change.revision(), events.get(i), history);
            watchers.forEachMatching(events.get(i).key(), range -> {
                boolean wanted = synced ? !range.synced.isEmpty() : range.hasUnsynced();
                if (wanted && range.events.add(event)) {
                    matched.add(range);
                }
            });
        }
    }

    private void clearMatched() {
        for (int i = 0; i < matched.size(); i++) {
            matched.get(i).events.clear();
        }
        matched.clear();
    }

    private void dispatchMatched(ResponseHeader header) throws StorageException {
        for (RangeWatchers range : matched) {
            for (int i = range.synced.size() - 1; i >= 0; i--) {
                Watcher watcher = range.synced.get(i);
                if (watcher.next <= revision) {
                    sendNew(header, watcher);
                }
            }
        }
    }

    private void sendNew(ResponseHeader header, Watcher watcher) throws StorageException {
        SharedResponse response;
        try {
            // Fragments are cut by their exact sizes.
            SharedResponse deferred = watcher.range.events.deferred(
                    header, watcher.variant, watcher.fragment ? fragmentBytes / 2 : revisionBytesMax(), reads);
            response = deferred != null ? deferred : response(header, revision, watcher);
        } catch (StorageException e) {
            if (e.kind() != Kind.TRANSIENT) {
                throw e;
            }
            watchers.unsync(watcher, revision);
            return;
        }
        if (response.isTooLarge()) {
            cancelOversized(watcher, revision);
        } else if (send(watcher, response)) {
            watcher.next = revision + 1;
        } else {
            watchers.block(watcher, revision);
        }
    }

    /** A large backlog of other clients reduces the limit, but never below one put with its previous value. */
    private long revisionBytesMax() {
        long backlogBytes = Math.max(0, counters.pendingBytes() - config.allResponseBytesMax() / 2);
        return Math.max(2 * fragmentBytes, config.revisionBytesMax() - backlogBytes);
    }

    private SharedResponse response(ResponseHeader header, long fromRevision, Watcher watcher) throws StorageException {
        return watcher.range.events.response(
                header, fromRevision, watcher.variant, config.responseBytesMax(), revisionBytesMax());
    }

    /** Clients take this for a compaction: they list again, and watch from there. */
    void cancelOversized(Watcher watcher, long oversizedRevision) {
        LOG.warn(
                "canceled a watcher, which must list again: the events of revision {} do not fit into memory."
                        + " Delete less at a time, or raise the memory limit",
                oversizedRevision);
        watchers.remove(watcher);
        watcher.stream.responses.put(WatchResponse.newBuilder()
                .setHeader(headers.apply(0))
                .setWatchId(watcher.id)
                .setCanceled(true)
                .setCompactRevision(oversizedRevision + 1)
                .setCancelReason("garboard: the events of revision " + oversizedRevision + " do not fit into memory")
                .build());
    }

    /** Returns false, having queued nothing, if the stream's queue is full. */
    private boolean send(Watcher watcher, SharedResponse response) {
        if (response.count() == 0) {
            return true;
        }
        boolean sent = (watcher.fragment && response.sizeBytes() + ID_BYTES_MAX >= fragmentBytes)
                ? sendFragments(watcher, response)
                : watcher.stream.responses.offer(response, watcher.id);
        if (sent) {
            watcher.progressDue = false;
        }
        return sent;
    }

    private boolean sendFragments(Watcher watcher, SharedResponse response) {
        // Only the watch loop puts in, so the room that there is now stays.
        if (watcher.stream.responses.isFull()) {
            return false;
        }
        for (SharedResponse fragment : response.split(watcher.id, fragmentBytes)) {
            watcher.stream.responses.put(fragment, watcher.id);
        }
        return true;
    }

    /**
     * Dispatches a batch of history to unsynced watchers.
     *
     * @param participants each lacks a part of the batch, and nothing before it
     * @throws StorageException the watchers it had not come to are where they were
     */
    void dispatch(Batch batch, List<Watcher> participants) throws StorageException {
        ResponseHeader header = headers.apply(batch.lastRevision());
        try {
            for (RevisionEvents change : batch.changes()) {
                match(change, false);
            }
            for (Watcher watcher : participants) {
                sendHistory(header, watcher, batch.lastRevision());
            }
        } finally {
            clearMatched();
        }
    }

    private void sendHistory(ResponseHeader header, Watcher watcher, long lastRevision) throws StorageException {
        // Previous values can be far larger than the batch, so they are not read for a full queue.
        if (Watcher.wantsPrevious(watcher.variant) && watcher.stream.responses.isFull()) {
            watchers.block(watcher, watcher.next);
            return;
        }
        SharedResponse response = response(header, watcher.next, watcher);
        if (response.isTooLarge()) {
            cancelOversized(watcher, watcher.range.events.revisionFrom(watcher.next));
        } else if (send(watcher, response)) {
            continueFrom(watcher, response.nextRevision() == 0 ? lastRevision + 1 : response.nextRevision());
        } else {
            watchers.block(watcher, watcher.next);
        }
    }

    private void continueFrom(Watcher watcher, long next) {
        if (next > revision) {
            watcher.next = next;
            watchers.sync(watcher);
        } else {
            watchers.unsync(watcher, next);
        }
    }

    /**
     * The events from {@code from} to {@code to} never came: synced watchers that want any of them read them from history.
     */
    void skip(long from, long to, Iterable<HubStream> streams) {
        advance(from, to);
        for (HubStream stream : streams) {
            for (Watcher watcher : stream.watchers.values()) {
                if (watcher.isSynced() && watcher.next <= to) {
                    watchers.unsync(watcher, Math.max(watcher.next, from));
                }
            }
        }
    }
}
