package io.garboard.core.watch;

import com.google.protobuf.ByteString;
import io.garboard.core.mvcc.KeyRange;
import io.garboard.core.service.FutureWatch;
import io.garboard.core.watch.Watcher.State;
import io.garboard.etcd.rpc.WatchCreateRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Indexes all watchers by key range, and keeps the unsynced ones in the order in which they catch up. Every change of a
 * watcher's state happens here. Confined to the watch loop.
 */
final class WatcherGroup {

    /** The watchers of single keys. */
    private final Map<KeyRange, RangeWatchers> keys = new HashMap<>();

    private final IntervalTree<RangeWatchers> ranges = new IntervalTree<>();
    private final Set<Watcher> unsynced = new LinkedHashSet<>();
    private final WatchCounters counters;
    private int size;
    private long heapBytes;
    private long futureId;

    WatcherGroup(WatchCounters counters) {
        this.counters = counters;
    }

    /** The watchers of one key range, and the events that are being dispatched to them. */
    static final class RangeWatchers {

        final KeyRange range;
        /** The range's synced watchers, unordered. A loop that may remove watchers must iterate backwards. */
        final List<Watcher> synced = new ArrayList<>(2);

        final EventBatch events = new EventBatch();
        private int size;

        private RangeWatchers(KeyRange range) {
            this.range = range;
        }

        boolean hasUnsynced() {
            return size > synced.size();
        }

        private void addSynced(Watcher watcher) {
            watcher.syncedIndex = synced.size();
            synced.add(watcher);
        }

        /** Removes the watcher in O(1), by moving the last element into its slot. */
        private void removeSynced(Watcher watcher) {
            int end = synced.size() - 1;
            Watcher last = synced.get(end);
            synced.set(watcher.syncedIndex, last);
            last.syncedIndex = watcher.syncedIndex;
            synced.remove(end);
        }
    }

    boolean isEmpty() {
        return size == 0;
    }

    /** An estimate of the heap that all watchers take. */
    long heapBytes() {
        return heapBytes;
    }

    /** Estimates one watcher's heap use, as if it shared its range with no other. */
    private static long heapBytes(KeyRange range) {
        byte[] to = range.to();
        return 512L + range.from().length + (to == null ? 0 : to.length);
    }

    /** Adds a watcher whose first revision is {@code next}. Unless {@code synced}, it starts by reading history. */
    Watcher add(HubStream stream, long id, KeyRange range, WatchCreateRequest request, long next, boolean synced) {
        RangeWatchers watchers = of(range);
        Watcher watcher = new Watcher(stream, id, watchers, request);
        watcher.next = next;
        stream.watchers.put(id, watcher);
        counters.watchers.increment();
        watchers.size++;
        size++;
        heapBytes += heapBytes(range);
        setState(watcher, synced ? State.SYNCED : State.UNSYNCED);
        return watcher;
    }

    /** Lists the watcher among {@link WatchCounters#futureWatches} until it is removed. */
    void addFuture(Watcher watcher, ByteString key) {
        String address = watcher.stream.context.caller().address();
        counters.futureWatches.put(watcher, new FutureWatch(++futureId, address, key, watcher.startRevision));
    }

    private RangeWatchers of(KeyRange range) {
        if (range.isSingle()) {
            return keys.computeIfAbsent(range, RangeWatchers::new);
        }
        RangeWatchers watchers = ranges.get(range);
        if (watchers == null) {
            watchers = new RangeWatchers(range);
            ranges.add(range, watchers);
        }
        return watchers;
    }

    /** Stops all events for the watcher. Its id stays in use until it is also removed from its stream. */
    void remove(Watcher watcher) {
        if (watcher.state == State.CANCELED) {
            return;
        }
        setState(watcher, State.CANCELED);
        counters.watchers.decrement();
        counters.futureWatches.remove(watcher);
        size--;
        heapBytes -= heapBytes(watcher.range.range);
        if (--watcher.range.size == 0) {
            KeyRange range = watcher.range.range;
            if (range.isSingle()) {
                keys.remove(range);
            } else {
                ranges.remove(range);
            }
        }
    }

    void sync(Watcher watcher) {
        setState(watcher, State.SYNCED);
    }

    /** Makes the watcher read history from revision {@code next}, queued behind the other unsynced watchers. */
    void unsync(Watcher watcher, long next) {
        watcher.next = next;
        setState(watcher, State.UNSYNCED);
    }

    /** Pauses a watcher whose response queue is full. It later resumes from history at revision {@code next}. */
    void block(Watcher watcher, long next) {
        watcher.next = next;
        setState(watcher, State.VICTIM);
    }

    /** Resumes the paused watchers of a stream whose response queue has room again. */
    void unblock(HubStream stream) {
        for (Watcher watcher : List.copyOf(stream.victims)) {
            setState(watcher, State.UNSYNCED);
        }
    }

    /** Returns a live view of the watchers queued to read history. Do not change their state while iterating. */
    Set<Watcher> unsynced() {
        return Collections.unmodifiableSet(unsynced);
    }

    /** Passes the watchers of every range that contains {@code key} to the consumer. */
    void forEachMatching(byte[] key, Consumer<RangeWatchers> consumer) {
        if (!keys.isEmpty()) {
            RangeWatchers single = keys.get(KeyRange.single(key));
            if (single != null) {
                consumer.accept(single);
            }
        }
        ranges.forEachContaining(key, consumer);
    }

    private void setState(Watcher watcher, State state) {
        switch (watcher.state) {
            case SYNCED -> watcher.range.removeSynced(watcher);
            case UNSYNCED -> unsynced.remove(watcher);
            case VICTIM -> watcher.stream.victims.remove(watcher);
            case CANCELED -> {}
        }
        switch (state) {
            case SYNCED -> watcher.range.addSynced(watcher);
            case UNSYNCED -> unsynced.add(watcher);
            case VICTIM -> watcher.stream.victims.add(watcher);
            case CANCELED -> {}
        }
        counters.slowWatchers.add((state.isBehind() ? 1 : 0) - (watcher.state.isBehind() ? 1 : 0));
        watcher.state = state;
    }
}
