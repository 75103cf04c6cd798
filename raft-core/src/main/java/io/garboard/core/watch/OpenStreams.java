package io.garboard.core.watch;

import io.garboard.core.error.EtcdError;
import io.garboard.core.watch.WatchRequestHandler.Request;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Tracks the open watch streams, and processes those that have a new request, have room for responses again, or were
 * closed.
 *
 * <p>Confined to the watch loop, except {@link #schedule} and {@link #isAnyScheduled}. A stream is registered and
 * counted from its first processing until it is closed. Its requests are handled in order, so a request that must wait,
 * for room in the response queue or for events to be dispatched, blocks the later ones.
 */
final class OpenStreams {

    /** The maximum number of one stream's requests that are handled before other streams get their turn. */
    private static final int TURN_MAX = 256;

    private final WatcherGroup watchers;
    private final WatchRequestHandler handler;
    private final ProgressNotifier progress;
    private final WatchCounters counters;
    /** The streams that wait to be processed, each at most once. */
    private final ConcurrentLinkedQueue<HubStream> scheduled = new ConcurrentLinkedQueue<>();

    private final Set<HubStream> streams = new LinkedHashSet<>();
    private final Set<HubStream> awaitingEvents = new LinkedHashSet<>();

    OpenStreams(WatcherGroup watchers, WatchRequestHandler handler, ProgressNotifier progress, WatchCounters counters) {
        this.watchers = watchers;
        this.handler = handler;
        this.progress = progress;
        this.counters = counters;
    }

    /** Queues a stream for the next step. The stream must not be queued already. Thread-safe. */
    void schedule(HubStream stream) {
        scheduled.add(stream);
    }

    /** Returns whether any stream is waiting to be processed. Thread-safe. */
    boolean isAnyScheduled() {
        return !scheduled.isEmpty();
    }

    Set<HubStream> all() {
        return Collections.unmodifiableSet(streams);
    }

    /** Processes every stream that is currently scheduled. */
    void step() {
        for (int turns = scheduled.size(); turns > 0; turns--) {
            HubStream stream = scheduled.poll();
            if (stream == null) {
                return;
            }
            stream.clearScheduled();
            if (stream.isClosed()) {
                forget(stream);
            } else {
                handleRequests(stream);
            }
        }
    }

    private void handleRequests(HubStream stream) {
        if (streams.add(stream)) {
            counters.streams.increment();
        }
        if (stream.responses.isFull()) {
            return;
        }
        watchers.unblock(stream);
        for (int i = 0; i < TURN_MAX; i++) {
            Request request = stream.requests.peek();
            if (request == null || stream.responses.isFull()) {
                return;
            }
            if (!handler.handle(stream, request)) {
                awaitingEvents.add(stream);
                return;
            }
            stream.requests.remove(request);
        }
        stream.schedule();
    }

    /** Reschedules the streams whose progress requests were waiting for more revisions to be dispatched. */
    void eventsDispatched() {
        awaitingEvents.forEach(HubStream::schedule);
        awaitingEvents.clear();
    }

    private void forget(HubStream stream) {
        if (streams.remove(stream)) {
            counters.streams.decrement();
            progress.stop(stream);
            stream.watchers.values().forEach(watchers::remove);
            stream.watchers.clear();
        }
    }

    void endAll() {
        for (HubStream stream : List.copyOf(streams)) {
            stream.end(EtcdError.STOPPED);
            forget(stream);
        }
    }
}
