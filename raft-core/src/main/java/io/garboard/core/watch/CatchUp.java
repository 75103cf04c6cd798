package io.garboard.core.watch;

import io.garboard.core.mvcc.Event;
import io.garboard.core.mvcc.EventHistory;
import io.garboard.core.mvcc.EventHistory.Batch;
import io.garboard.core.mvcc.RevisionEvents;
import io.garboard.core.row.Revision;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.wire.WatchResponse;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Brings unsynced watchers up to date, one batch of history at a time. All watchers whose next revision is in a batch
 * share it. Batches alternate between two starting points: the watcher furthest behind, so that one pass over the
 * history serves many watchers, and the watcher that has waited longest, so that no watcher waits for another's whole
 * backlog. Confined to the watch loop.
 */
final class CatchUp {

    private static final long SMALL_BATCH_BYTES = 16 << 10;
    private static final long RETRY_NANOS = 10_000_000L;

    /**
     * A watcher at most this many revisions behind has its history read on the watch loop. With only background reads,
     * steady writes could keep the watcher behind forever.
     */
    private static final int INLINE_REVISIONS_MAX = 16;

    private final WatcherGroup watchers;
    private final EventDispatcher dispatcher;
    private final EventHistory history;
    private final LongFunction<ResponseHeader> headers;
    private final RightsMonitor rights;
    private final WatchConfig config;
    private final WatchCounters counters;
    private final LongSupplier nanoClock;
    private final WatchReads.Lane lane;
    private final Runnable wake;

    private @Nullable Fetch fetch;
    private boolean furthestBehindNext;
    private boolean retrying;
    private long retryAtNanos;
    /** The last revision that was too large to read as a whole. */
    private long oversizedRevision = -1;

    CatchUp(
            WatcherGroup watchers,
            EventDispatcher dispatcher,
            EventHistory history,
            LongFunction<ResponseHeader> headers,
            RightsMonitor rights,
            WatchConfig config,
            WatchCounters counters,
            LongSupplier nanoClock,
            WatchReads.Lane lane,
            Runnable wake) {
        this.lane = lane;
        this.wake = wake;
        this.watchers = watchers;
        this.dispatcher = dispatcher;
        this.history = history;
        this.headers = headers;
        this.rights = rights;
        this.config = config;
        this.counters = counters;
        this.nanoClock = nanoClock;
    }

    /** Returns the nanoseconds until {@link #step} has work, or {@link Long#MAX_VALUE} to wait for a wake-up. */
    long nanosToNext() {
        if (fetch != null) {
            return fetch.done ? 0 : Long.MAX_VALUE;
        }
        if (watchers.unsynced().isEmpty()) {
            return Long.MAX_VALUE;
        }
        return retrying ? Math.max(0, retryAtNanos - nanoClock.getAsLong()) : 0;
    }

    /** Starts to read history for unsynced watchers, or dispatches a finished read. Retries transient errors later. */
    void step() throws StorageException {
        if (nanosToNext() > 0) {
            return;
        }
        try {
            if (fetch == null) {
                readBatch();
            }
            Fetch current = fetch;
            if (current != null && current.done) {
                fetch = null;
                dispatch(current);
            }
            retrying = false;
        } catch (StorageException e) {
            if (e.kind() != Kind.TRANSIENT) {
                throw e;
            }
            retrying = true;
            retryAtNanos = nanoClock.getAsLong() + RETRY_NANOS;
        }
    }

    private void readBatch() throws StorageException {
        Watcher first = furthestBehindNext ? furthestBehind() : headOfLine();
        furthestBehindNext = !furthestBehindNext;
        long from = first.next;
        if (from > dispatcher.revision()) {
            watchers.sync(first);
            return;
        }
        // Read only a small batch while the response queues are at their shared limit, since few events would fit.
        boolean backlogFull = counters.isBacklogFull(config);
        Fetch next = new Fetch(first, backlogFull ? SMALL_BATCH_BYTES : config.historyBytesMax());
        if (dispatcher.revision() - from < INLINE_REVISIONS_MAX) {
            next.read();
            next.done = true;
        } else {
            lane.submit(next);
        }
        fetch = next;
    }

    /** The read of one batch of history. It runs in the background, unless it covers only the latest revisions. */
    private final class Fetch implements WatchReads.Read {
        final Watcher first;
        final long from;
        final long bytesMax;
        boolean oneRange;

        @Nullable
        Batch batch;

        volatile boolean done;

        Fetch(Watcher first, long bytesMax) {
            this.first = first;
            this.from = first.next;
            this.bytesMax = bytesMax;
            this.oneRange = from == oversizedRevision;
        }

        void read() throws StorageException {
            if (!oneRange) {
                batch = history.read(from, config.historyRevisionsMax(), bytesMax);
                oneRange = batch != null && batch.oversized();
            }
            if (oneRange) {
                batch = history.read(from, first.range.range);
            }
        }

        @Override
        public void run() throws StorageException {
            read();
            if (batch != null && Watcher.wantsPrevious(first.variant)) {
                cachePrevious(batch);
            }
            done = true;
            wake.run();
        }

        /** Prefetches previous values in one key range, up to a size limit, so the watch loop finds them cached. */
        private void cachePrevious(Batch read) throws StorageException {
            long bytes = 0;
            for (RevisionEvents change : read.changes()) {
                for (Event event : change.events()) {
                    Revision previous = event.previous();
                    if (previous != null
                            && bytes < config.responseBytesMax()
                            && first.range.range.contains(event.key())) {
                        byte[] row = history.row(previous);
                        bytes += row == null ? 0 : row.length;
                    }
                }
            }
        }
    }

    private void dispatch(Fetch fetched) throws StorageException {
        long from = fetched.from;
        Batch batch = from < history.compactedRevision() ? null : fetched.batch;
        rights.check();
        if (batch == null) {
            cancelCompacted();
        } else if (fetched.oneRange) {
            oversizedRevision = from;
            dispatchPart(batch, from, fetched.first);
        } else if (batch.lastRevision() < from) {
            throw new IllegalStateException("history ends at revision " + batch.lastRevision() + ", before revision "
                    + from + " that was published");
        } else {
            dispatcher.dispatch(batch, participants(from, batch.lastRevision()));
        }
    }

    /** Dispatches one key range of an oversized revision, or cancels its watchers if that is still too large. */
    private void dispatchPart(Batch part, long revision, Watcher first) throws StorageException {
        List<Watcher> sameRange = participants(revision, revision);
        sameRange.removeIf(watcher -> !watcher.range.equals(first.range));
        if (part.oversized()) {
            sameRange.forEach(watcher -> dispatcher.cancelOversized(watcher, revision));
        } else {
            dispatcher.dispatch(part, sameRange);
        }
    }

    private Watcher headOfLine() {
        return watchers.unsynced().iterator().next();
    }

    private Watcher furthestBehind() {
        Watcher furthest = headOfLine();
        for (Watcher watcher : watchers.unsynced()) {
            if (watcher.next < furthest.next) {
                furthest = watcher;
            }
        }
        return furthest;
    }

    private List<Watcher> participants(long from, long to) {
        List<Watcher> participants = new ArrayList<>();
        for (Watcher watcher : watchers.unsynced()) {
            if (watcher.next >= from && watcher.next <= to) {
                participants.add(watcher);
            }
        }
        return participants;
    }

    /** Cancels the unsynced watchers whose next revision is compacted. The header's revision is 0, as in etcd. */
    private void cancelCompacted() {
        long compactedRevision = history.compactedRevision();
        ResponseHeader header = headers.apply(0);
        for (Watcher watcher : List.copyOf(watchers.unsynced())) {
            if (watcher.next < compactedRevision) {
                watchers.remove(watcher);
                watcher.stream.responses.put(WatchResponse.newBuilder()
                        .setHeader(header)
                        .setWatchId(watcher.id)
                        .setCanceled(true)
                        .setCompactRevision(compactedRevision)
                        .build());
            }
        }
    }
}
