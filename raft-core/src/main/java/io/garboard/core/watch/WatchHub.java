package io.garboard.core.watch;

import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.Event;
import io.garboard.core.mvcc.EventHistory;
import io.garboard.core.mvcc.RevisionEvents;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.Loop;
import io.garboard.core.task.MemberThreads;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.spi.storage.StorageException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Brings every change to whoever watches it.
 *
 * <p>{@link #publish}, {@link #open} and the streams' methods may be called from any thread and never block: they leave
 * something for the watch loop and wake it. All work happens in {@link #step}, which is confined to the watch loop: the one
 * that {@link #start} starts, or a test that steps the hub itself. The hub reads no clock of its own.
 *
 * <p>A watcher is <i>synced</i> as long as it gets events as they are published. It turns <i>unsynced</i> when it starts
 * in the past, when its stream's queue of responses is full, or when the queue from the apply loop was; it then reads what
 * it lacks from history until it has caught up. Every event goes into its stream's queue exactly once, whole revisions at a
 * time, in order.
 */
public final class WatchHub implements WatchService {

    /** How many revisions one step handles before the others get their turn. */
    private static final int TURN_MAX = 256;

    private final WatchConfig config;
    private final FaultHandler faultHandler;
    private final WatchCounters counters;
    private final PublishQueue published;
    private final OpenStreams streams;
    private final WatchReads reads;

    private volatile @Nullable Loop loop;
    private volatile boolean closed;
    /** Whether there is any watcher: without, changes are not queued and the loop sleeps on. */
    private volatile boolean watched;

    // ---- confined to the watch loop ----

    /** What is dispatched next. */
    private Arrived arrived = Arrived.NOTHING;

    private final WatcherGroup watchers;
    private final EventDispatcher dispatcher;
    private final CatchUp catchUp;
    private final RightsMonitor rights;
    private final ProgressNotifier progress;
    private boolean halted;
    private @Nullable Thread confinedTo;

    /**
     * @param history what was before; what it says is current now is where new events start
     * @param headers a response header for a revision, complete with cluster, member and term; called by the watch loop
     * @param nanoClock monotonic, for progress notifications
     * @param random for their jitter
     */
    public WatchHub(
            WatchConfig config,
            HeapBudget heap,
            EventHistory history,
            LongFunction<ResponseHeader> headers,
            WatchPermissions permissions,
            LongSupplier nanoClock,
            LongSupplier random,
            FaultHandler faultHandler) {
        this.config = config;
        this.faultHandler = faultHandler;
        this.counters = new WatchCounters(heap);
        this.watchers = new WatcherGroup(counters);
        this.published = new PublishQueue(config);
        this.reads = new WatchReads(faultHandler);
        this.dispatcher = new EventDispatcher(watchers, history, headers, config, counters, reads);
        this.progress = new ProgressNotifier(dispatcher, headers, nanoClock, random, config);
        WatchRequestHandler handler = new WatchRequestHandler(
                watchers,
                dispatcher,
                history,
                headers,
                progress,
                permissions,
                () -> watchers.heapBytes() < config.watcherBytesMax() && heap.admitsWatcher());
        this.streams = new OpenStreams(watchers, handler, progress, counters);
        this.rights = new RightsMonitor(permissions, watchers, streams, history, headers);
        this.catchUp = new CatchUp(
                watchers,
                dispatcher,
                history,
                headers,
                rights,
                config,
                counters,
                nanoClock,
                reads.new Lane(),
                this::wake);
    }

    /** Starts the loop that calls {@link #step} while there is work. Once. */
    public void start(MemberThreads threads) {
        reads.start(threads);
        Loop started = threads.loop("watch", this::step);
        loop = started;
        started.start();
    }

    public WatchCounters counters() {
        return counters;
    }

    // ---- any thread ----

    /**
     * Takes the changes of the key space on their way to the watchers. Called by the apply loop once for each batch of
     * applied commands, after readers can see its changes and before the commands are answered.
     *
     * @param changes ascending, each revision once; may be empty
     */
    public void publish(List<RevisionEvents> changes) {
        if (changes.isEmpty()) {
            return;
        }
        if (watched) {
            published.add(changes);
        } else {
            published.skip(
                    changes.get(0).revision(), changes.get(changes.size() - 1).revision());
        }
        // Read again: a watcher that came meanwhile must hear of what it may lack.
        if (watched) {
            wake();
        }
    }

    /**
     * Called by the apply loop when the key space went from before {@code fromRevision} to {@code toRevision} in one step,
     * after readers can see that: what changed in between is in the history, as far as it has not been compacted.
     */
    public void skipped(long fromRevision, long toRevision) {
        published.skip(fromRevision, toRevision);
        wake();
    }

    @Override
    public WatchStream open(RequestContext context, Runnable onReady) {
        HubStream stream = new HubStream(context, config, counters, onReady, this::schedule);
        stream.schedule();
        if (closed) {
            stream.end(EtcdError.STOPPED);
        }
        return stream;
    }

    private void schedule(HubStream stream) {
        streams.schedule(stream);
        wake();
    }

    private void wake() {
        Loop running = loop;
        if (running != null) {
            running.wake();
        }
    }

    /**
     * Ends every stream, at the next step, and from now on every new one at once. If the loop was started, waits until it
     * has done so and ended.
     */
    public void close() {
        closed = true;
        Loop running = loop;
        if (running != null) {
            running.close();
        }
        reads.close();
    }

    // ---- confined to the watch loop ----

    /**
     * Does a bounded piece of what there is to do.
     *
     * @return after how many nanoseconds to call it again unless woken: 0 if there is more to do now,
     *     {@link Long#MAX_VALUE} if nothing but a call will bring more
     */
    public long step() {
        assert confined() : "step() is confined to one thread";
        if (halted) {
            return Long.MAX_VALUE;
        }
        try {
            dispatchPublished();
            // Before a new watcher is confirmed, or its first events would have to be read back.
            if (streams.isAnyScheduled()) {
                watched = true;
            }
            streams.step();
            if (closed) {
                streams.endAll();
            }
            progress.step();
            catchUp.step();
            watched = !watchers.isEmpty();
        } catch (StorageException e) {
            halt("the history of changes cannot be read for watchers", e);
        } catch (RuntimeException e) {
            halt("the watch loop failed", e);
        }
        return nanosToNext();
    }

    private boolean confined() {
        if (confinedTo == null) {
            confinedTo = Thread.currentThread();
        }
        return Thread.currentThread() == confinedTo;
    }

    private void halt(String reason, Throwable cause) {
        halted = true;
        faultHandler.halt(reason, cause);
    }

    private void dispatchPublished() throws StorageException {
        long before = dispatcher.revision();
        if (arrived.changes.isEmpty()) {
            arrived = published.take();
        }
        rights.check();
        for (int i = 0; i < TURN_MAX && !arrived.changes.isEmpty(); i++) {
            dispatcher.dispatch(arrived.changes.remove());
        }
        if (arrived.changes.isEmpty() && arrived.skippedFrom != 0) {
            dispatcher.skip(arrived.skippedFrom, arrived.skippedTo, streams.all());
            arrived = Arrived.NOTHING;
        }
        if (dispatcher.revision() > before) {
            streams.eventsDispatched();
        }
    }

    private long nanosToNext() {
        if (halted) {
            return Long.MAX_VALUE;
        }
        if (!arrived.changes.isEmpty() || !published.isEmpty() || streams.isAnyScheduled()) {
            return 0;
        }
        return Math.min(catchUp.nanosToNext(), progress.nanosToNext());
    }

    /**
     * What the watch loop takes from the apply loop at once.
     *
     * @param changes ascending
     * @param skippedFrom the first revision that was skipped, above all in {@code changes}; 0 if none was
     * @param skippedTo the last
     */
    private record Arrived(Queue<RevisionEvents> changes, long skippedFrom, long skippedTo) {
        static final Arrived NOTHING = new Arrived(new ArrayDeque<>(0), 0, 0);
    }

    /**
     * Changes on their way from the apply loop to the watch loop. Bounded: when it is full, changes are skipped from then
     * on, and the watch loop learns from which to which revision, so that watchers read them from history.
     */
    private static final class PublishQueue {

        private final int eventsMax;
        private final long bytesMax;

        private Queue<RevisionEvents> changes = new ArrayDeque<>();
        private int events;
        private long bytes;
        private long skippedFrom;
        private long skippedTo;

        PublishQueue(WatchConfig config) {
            this.eventsMax = config.publishedEventsMax();
            this.bytesMax = config.publishedBytesMax();
        }

        /** Never blocks for longer than it takes to add to a queue. */
        synchronized void add(List<RevisionEvents> published) {
            for (int i = 0; i < published.size(); i++) {
                RevisionEvents change = published.get(i);
                if (skippedFrom != 0 || change.events().isEmpty() || events >= eventsMax || bytes >= bytesMax) {
                    skip(change.revision(), change.revision());
                } else {
                    changes.add(change);
                    count(change.events());
                }
            }
        }

        /** These revisions are to be read from history, if anybody wants them. */
        synchronized void skip(long from, long to) {
            if (skippedFrom == 0) {
                skippedFrom = from;
            }
            skippedTo = to;
        }

        private void count(List<Event> added) {
            events += added.size();
            for (int i = 0; i < added.size(); i++) {
                bytes += added.get(i).row().length;
            }
        }

        synchronized Arrived take() {
            if (isEmpty()) {
                return Arrived.NOTHING;
            }
            Arrived taken = new Arrived(changes, skippedFrom, skippedTo);
            changes = new ArrayDeque<>();
            events = 0;
            bytes = 0;
            skippedFrom = 0;
            skippedTo = 0;
            return taken;
        }

        synchronized boolean isEmpty() {
            return changes.isEmpty() && skippedFrom == 0;
        }
    }
}
