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
 * Puts events into the queues of the streams that watch them: new events for synced watchers, and batches of history
 * for unsynced ones. Confined to the watch loop.
 *
 * <p>Invariant: every event that a synced watcher wants up to {@link #revision} has been queued for its stream. So a
 * progress notification with that revision overtakes no event.
 */
final class EventDispatcher {

    private static final Logger LOG = LoggerFactory.getLogger(EventDispatcher.class);

    private final WatcherGroup watchers;
    private final EventHistory history;
    private final LongFunction<ResponseHeader> headers;
    private final WatchConfig config;
    private final WatchCounters counters;
    private final WatchReads reads;
    private final ExcessResponses excess;
    /** The watched ranges that contain at least one of the events being dispatched. */
    private final List<RangeWatchers> matched = new ArrayList<>();

    private long revision;

    /** @param history the store's history; new events start after its current revision */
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
        this.config = config;
        this.counters = counters;
        this.excess = new ExcessResponses(watchers, config, counters);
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
            endDispatch();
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

    private void endDispatch() {
        for (int i = 0; i < matched.size(); i++) {
            matched.get(i).events.clear();
        }
        matched.clear();
        excess.trim();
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
        if (postpones(watcher, revision)) {
            return;
        }
        SharedResponse response;
        try {
            SharedResponse deferred = watcher.range.events.deferred(header, watcher.variant, revisionBytesMax(), reads);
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
        } else if (send(watcher, revision, response)) {
            watcher.next = revision + 1;
        } else {
            watchers.block(watcher, revision);
        }
    }

    /**
     * Leaves a watcher that wants prev_kv values to a later dispatch, and returns true, if there is no room for its
     * response. Those values can be far larger than the events, so the room is checked before they are read.
     */
    private boolean postpones(Watcher watcher, long fromRevision) {
        if (!Watcher.wantsPrevious(watcher.variant) || !watcher.range.events.hasEventFor(watcher.variant)) {
            return false;
        }
        if (watcher.stream.responses.isFull()) {
            watchers.block(watcher, fromRevision);
            return true;
        }
        if (excess.admits(watcher)) {
            return false;
        }
        // An unsynced watcher keeps its place in line.
        if (watcher.isSynced()) {
            watchers.unsync(watcher, fromRevision);
        }
        return true;
    }

    /**
     * Returns the size limit of one revision's response. A large backlog in the response queues reduces the limit, but
     * it always leaves room for one put with its previous value.
     */
    private long revisionBytesMax() {
        long backlogBytes = Math.max(0, counters.pendingBytes() - config.allResponseBytesMax() / 2);
        return Math.max(2 * config.fragmentBytes(), config.revisionBytesMax() - backlogBytes);
    }

    private SharedResponse response(ResponseHeader header, long fromRevision, Watcher watcher) throws StorageException {
        return watcher.range.events.response(
                header, fromRevision, watcher.variant, config.responseBytesMax(), revisionBytesMax());
    }

    /** Cancels the watcher as if the revision were compacted, so that its client lists again and watches from there. */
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

    /** Queues the response, if it has events. Returns false, having queued nothing, if there is no room for it. */
    private boolean send(Watcher watcher, long fromRevision, SharedResponse response) {
        if (response.count() == 0) {
            return true;
        }
        boolean isExcess = counters.isBacklogFull(config);
        // For prev_kv, postpones has found room. A second check would count a placeholder against itself.
        boolean hasRoom = Watcher.wantsPrevious(watcher.variant);
        boolean sent = watcher.stream.responses.add(response, watcher.id, watcher.fragment, hasRoom);
        if (sent) {
            watcher.progressDue = false;
            if (isExcess) {
                excess.add(watcher, fromRevision, response);
            }
        }
        return sent;
    }

    /**
     * Dispatches a batch of history to unsynced watchers.
     *
     * @param participants watchers whose next revision is in the batch
     * @throws StorageException if a read fails; the watchers not yet served keep their position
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
            endDispatch();
        }
    }

    private void sendHistory(ResponseHeader header, Watcher watcher, long lastRevision) throws StorageException {
        if (postpones(watcher, watcher.next)) {
            return;
        }
        SharedResponse response = response(header, watcher.next, watcher);
        if (response.isTooLarge()) {
            cancelOversized(watcher, watcher.range.events.revisionFrom(watcher.next));
        } else if (send(watcher, watcher.next, response)) {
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

    /** Skips revisions whose events were not queued. Synced watchers become unsynced and read them from history. */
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
