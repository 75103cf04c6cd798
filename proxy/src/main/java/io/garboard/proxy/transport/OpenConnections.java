package io.garboard.proxy.transport;

import com.linecorp.armeria.server.ServerBuilder;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.HeapBudget.Part;
import io.garboard.proxy.ConnectionLimits;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections that are open on some listeners. There are never more than files may be open in the process, less those
 * that it needs for itself: where one more would be too many, those go that nobody would miss, first what has never asked
 * for anything. Thread-safe.
 */
public final class OpenConnections {

    private static final Logger LOG = LoggerFactory.getLogger(OpenConnections.class);

    /** Connections on their way out while the next come in. */
    private static final int LEAVING = 64;

    /** Looking for those that may go takes a look at all: so several go together. */
    private static final int EVICTED_PART = 16;

    private static final long POLL_MILLIS = 10;

    /** Closing a socket that the client still writes to discards what the kernel has not sent. gRPC clients close first. */
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** For a client to acknowledge GOAWAY. One that is frozen never does. */
    private static final long ACKNOWLEDGE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int FEW = 64;
    private static final int RESERVED_PER_SOURCE = 8;

    /** Measured with mutual TLS and one watch stream. */
    private static final long CONNECTION_BYTES = 15 << 10;

    private static final long STREAM_BYTES = 4 << 10;

    private final Rejections rejections = new Rejections(System::nanoTime);
    private final HeapBudget heap;
    private final ConnectionLimits limits;
    private final BufferedBytes buffers;
    private final Set<ConnectionGuard> open = ConcurrentHashMap.newKeySet();
    private final Set<Channel> listeningSockets = ConcurrentHashMap.newKeySet();
    /** Of the connections that have many. */
    private final AtomicInteger streams = new AtomicInteger();

    // Since the last log line.
    private final AtomicInteger refused = new AtomicInteger();
    private final AtomicInteger evicted = new AtomicInteger();
    private volatile int reachedLimit;
    private volatile boolean stopping;
    private volatile boolean closed;
    private volatile long stoppingNanos;

    /** Guarded by this. */
    private long nextLogNanos = System.nanoTime();

    /** For listeners with few connections. */
    public OpenConnections(ConnectionLimits limits) {
        this(limits, HeapBudget.unlimited());
    }

    public OpenConnections(ConnectionLimits limits, HeapBudget heap) {
        this.heap = heap;
        this.limits = limits;
        this.buffers = new BufferedBytes(limits.allBytes());
        heap.charge(Part.CLIENTS, this::chargedBytes);
    }

    /** Connections within an explicit limit may stop the keys from growing, but must leave room for watchers and updates. */
    private long chargedBytes() {
        long bytes = open.size() * CONNECTION_BYTES;
        return (limits.explicit() ? Math.min(bytes, heap.bytesLeftByKeys()) : bytes) + streams.get() * STREAM_BYTES;
    }

    /** Has a server count its connections here; they are guarded by the rules. */
    public void configure(ServerBuilder server, ConnectionGuard.Rules rules) {
        ArmeriaPipeline armeria = new ArmeriaPipeline();
        server.maxNumConnections(limits.maxConnections() + LEAVING).childChannelPipelineCustomizer(pipeline -> {
            SocketOptions.keepAlive(pipeline.channel());
            ConnectionGuard.install(pipeline, armeria, rules, this);
        });
    }

    public void addListeningSocket(Channel socket) {
        listeningSockets.add(socket);
        var unused = socket.closeFuture().addListener(done -> listeningSockets.remove(socket));
    }

    /** Exports the connections and their buffers. All of these gauges are 0 once the clients have left. */
    public void register(MeterRegistry registry) {
        Gauge.builder("garboard_client_connections", open::size)
                .description("Open connections to the client URLs.")
                .register(registry);
        buffers.register(registry);
    }

    ConnectionLimits limits() {
        return limits;
    }

    public Rejections rejections() {
        return rejections;
    }

    BufferedBytes buffers() {
        return buffers;
    }

    void add(ConnectionGuard connection) {
        open.add(connection);
        if (closed) {
            connection.close();
            return;
        }
        boolean mayMakeRoom = true;
        while (mayMakeRoom && isOverLimit() && !isReserved(connection)) {
            reachedLimit = Math.min(limits.maxConnections(), open.size() - 1);
            // Again if others have taken the same ones out.
            mayMakeRoom = makeRoom(connection);
            logDrops();
        }
    }

    /** Other clients' streams and watchers must not lock everybody out. */
    private boolean isOverLimit() {
        return open.size() > limits.maxConnections()
                || (!limits.explicit() && open.size() > FEW && !heap.admitsClient());
    }

    /** The last of the heap is for hosts and ports with few connections, so that an operator can still get in. */
    private boolean isReserved(ConnectionGuard newest) {
        return open.size() <= limits.maxConnections()
                && heap.admitsWatcher()
                && open.stream()
                                .filter(newest::hasSameSource)
                                .limit(RESERVED_PER_SOURCE + 1)
                                .count()
                        <= RESERVED_PER_SOURCE;
    }

    void remove(ConnectionGuard connection) {
        open.remove(connection);
    }

    /** A connection as it was for a moment: it goes on while others are compared with it. */
    private record Idle(ConnectionGuard connection, boolean established, long heardNanos) {

        static Idle of(ConnectionGuard connection) {
            return new Idle(connection, connection.isEstablished(), connection.heardNanos());
        }
    }

    /** Returns false if nobody may go but the newest, which does. */
    private boolean makeRoom(ConnectionGuard newest) {
        List<Idle> idle = open.stream()
                .filter(connection -> connection != newest && connection.isIdle())
                .map(Idle::of)
                .sorted(Comparator.comparing(Idle::established)
                        .thenComparing(Idle::heardNanos, (a, b) -> Long.signum(a - b)))
                .limit(Math.max(1, open.size() / EVICTED_PART))
                .toList();
        if (idle.isEmpty()) {
            refused.incrementAndGet();
            rejections.add(Rejections.Kind.LIMIT, "the limit of " + reachedLimit + " connections is reached");
            newest.close();
            return false;
        }
        evict(idle);
        return true;
    }

    private synchronized void evict(List<Idle> idle) {
        // Another event loop may have made room since the caller counted.
        if (!isOverLimit()) {
            return;
        }
        for (Idle one : idle) {
            // At once, so that whoever comes next finds another one.
            if (open.remove(one.connection)) {
                evicted.incrementAndGet();
                one.connection.closeIfIdle();
            }
        }
    }

    /** It was to go, and has something to do after all. */
    void keep(ConnectionGuard connection) {
        open.add(connection);
    }

    void addStreams(int change) {
        streams.addAndGet(change);
    }

    /** Whether all together have as many streams as there may be, and one with so many has its share of them. */
    boolean isTooManyStreams(int ofOne) {
        int max = heap.admitsClient() ? limits.allStreams() : Math.min(limits.allStreams(), streams.get());
        return streams.get() >= max && ofOne > max / Math.max(1, open.size());
    }

    /** To be called about once a second, so that stalled clients give back the memory that others need. */
    public void check() {
        open.forEach(ConnectionGuard::check);
        logDrops();
    }

    /** Stops listening and sends GOAWAY. A reverse proxy repeats a write on another member only if its connection is refused. */
    public void goAway() {
        listeningSockets.forEach(socket -> socket.close().awaitUninterruptibly(1, TimeUnit.SECONDS));
        stoppingNanos = System.nanoTime();
        stopping = true;
        open.forEach(ConnectionGuard::goAway);
    }

    boolean isStopping() {
        return stopping;
    }

    /** Closes every connection, without waiting for its client. */
    public void closeAll() {
        closed = true;
        stopping = true;
        open.forEach(ConnectionGuard::closeLater);
    }

    /** After {@link #goAway}: waits until no call is on its way, and the responses have left. Returns false if the deadline came first. */
    public boolean awaitSent(long deadlineNanos) throws InterruptedException {
        Set<ConnectionGuard> wereSending = new HashSet<>();
        long sendingNanos = System.nanoTime();
        while (true) {
            // Before the open calls are looked at, since each call precedes its client's acknowledgement.
            boolean expectsCalls = System.nanoTime() - stoppingNanos < ACKNOWLEDGE_NANOS
                    && open.stream().anyMatch(ConnectionGuard::expectsCalls);
            List<ConnectionGuard> sending =
                    open.stream().filter(ConnectionGuard::isSending).toList();
            wereSending.addAll(sending);
            wereSending.retainAll(open);
            long nowNanos = System.nanoTime();
            sendingNanos = sending.isEmpty() ? sendingNanos : nowNanos;
            boolean isQuiet = wereSending.isEmpty() || nowNanos - sendingNanos >= LINGER_NANOS;
            if ((isQuiet && !expectsCalls) || nowNanos - deadlineNanos >= 0) {
                return sending.isEmpty();
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** At most once a second. */
    private synchronized void logDrops() {
        long nowNanos = System.nanoTime();
        if (refused.get() + evicted.get() > 0 && nowNanos - nextLogNanos >= 0) {
            nextLogNanos = nowNanos + TimeUnit.SECONDS.toNanos(1);
            LOG.warn(
                    "refused a connection, or closed an unused one, at the limit of {}: raise --max-connections, the memory limit or"
                            + " the limit on open files: refused={} closed={}",
                    reachedLimit,
                    refused.getAndSet(0),
                    evicted.getAndSet(0));
        }
    }
}
