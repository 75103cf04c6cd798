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
 * Tracks the open connections of a group of listeners, and keeps them within the connection limit and the heap budget,
 * so that the process keeps the file descriptors and memory that it needs. At the limit, idle connections are evicted,
 * first those that never spoke HTTP. If none is idle, the new connection is refused. Thread-safe.
 */
public final class OpenConnections {

    private static final Logger LOG = LoggerFactory.getLogger(OpenConnections.class);

    /** Headroom in Armeria's own connection limit, for evicted connections that are still closing. */
    private static final int CLOSING_HEADROOM = 64;

    /** Idle connections are evicted in batches of up to 1/16 of all connections, as finding them takes a full scan. */
    private static final int EVICTION_DIVISOR = 16;

    private static final long POLL_MILLIS = 10;

    /**
     * How long a shutdown waits, after the last response, for clients to close first, as gRPC clients do. Closing a
     * socket that the client still writes to discards the data that the kernel has not sent.
     */
    private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long a shutdown waits for clients to acknowledge GOAWAY. A frozen client never does. */
    private static final long ACKNOWLEDGE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int HEAP_EXEMPT_CONNECTIONS = 64;
    private static final int RESERVED_PER_SOURCE = 8;

    /** The heap used by one connection, measured with mutual TLS and one watch stream. */
    private static final long CONNECTION_BYTES = 15 << 10;

    /** The heap of Netty's pool of buffers for TLS records, which busy connections fill. */
    private static final long TLS_POOL_BYTES = 4 << 20;

    private static final long STREAM_BYTES = 4 << 10;

    private final Rejections rejections = new Rejections(System::nanoTime);
    private final HeapBudget heap;
    private final ConnectionLimits limits;
    private final BufferedBytes buffers;
    private final Set<ConnectionGuard> open = ConcurrentHashMap.newKeySet();
    private final Set<Channel> listeningSockets = ConcurrentHashMap.newKeySet();
    /** The approximate total of open streams. Connections with few streams do not report theirs. */
    private final AtomicInteger streams = new AtomicInteger();

    // The connections refused and evicted since the last log line.
    private final AtomicInteger refused = new AtomicInteger();
    private final AtomicInteger evicted = new AtomicInteger();
    private volatile int reachedLimit;
    private volatile boolean stopping;
    private volatile boolean closed;
    private volatile long stoppingNanos;

    /** Guarded by this. */
    private long nextLogNanos = System.nanoTime();

    /** Creates an instance without a heap budget, for listeners with few connections. */
    public OpenConnections(ConnectionLimits limits) {
        this(limits, HeapBudget.unlimited());
    }

    public OpenConnections(ConnectionLimits limits, HeapBudget heap) {
        this.heap = heap;
        this.limits = limits;
        this.buffers = new BufferedBytes(limits.allBytes());
        heap.charge(Part.CLIENTS, this::chargedBytes);
    }

    /**
     * Returns the bytes to charge to the heap budget. If the operator has set the connection limit, the charge for
     * connections is capped, so that they can make the member refuse new etcd keys, but not new watchers or updates.
     */
    private long chargedBytes() {
        long bytes = open.size() * CONNECTION_BYTES;
        // The first connections share the pool's charge, so that a full member still admits some.
        bytes += Math.min(bytes, TLS_POOL_BYTES);
        return (limits.explicit() ? Math.min(bytes, heap.bytesLeftByKeys()) : bytes) + streams.get() * STREAM_BYTES;
    }

    /** Makes the server register its connections with this object, and enforce {@code rules} on each. */
    public void configure(ServerBuilder server, ConnectionGuard.Rules rules) {
        ArmeriaPipeline armeria = new ArmeriaPipeline();
        server.maxNumConnections((int) Math.min(Integer.MAX_VALUE, (long) limits.maxConnections() + CLOSING_HEADROOM))
                .childChannelPipelineCustomizer(pipeline -> {
                    SocketOptions.keepAlive(pipeline.channel());
                    ConnectionGuard.install(pipeline, armeria, rules, this);
                });
    }

    public void addListeningSocket(Channel socket) {
        listeningSockets.add(socket);
        var _ = socket.closeFuture().addListener(_ -> listeningSockets.remove(socket));
    }

    /** Registers gauges for the connections and their buffers. All are 0 once the clients have disconnected. */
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
        while (mayMakeRoom && isOverLimit() && !mayUseReserve(connection)) {
            reachedLimit = Math.min(limits.maxConnections(), open.size() - 1);
            // This may take several rounds, if other event loops evict the same connections.
            mayMakeRoom = makeRoom(connection);
            logDrops();
        }
    }

    /**
     * Returns whether there are too many connections. The heap budget counts only if the operator has set no limit, and
     * a few connections are exempt from it, so that streams and watchers cannot lock out all clients.
     */
    private boolean isOverLimit() {
        return open.size() > limits.maxConnections()
                || (!limits.explicit() && open.size() > HEAP_EXEMPT_CONNECTIONS && !heap.admitsClient());
    }

    /**
     * Returns whether the new connection may slightly exceed the heap budget for connections, so that an operator can
     * still connect to a full member. Only a host with few connections to that port may do so.
     */
    private boolean mayUseReserve(ConnectionGuard newest) {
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

    /** A copy of a connection's sort keys, which could otherwise change during the sort. */
    private record Idle(ConnectionGuard connection, boolean established, long lastReadNanos) {

        static Idle of(ConnectionGuard connection) {
            return new Idle(connection, connection.isEstablished(), connection.lastReadNanos());
        }
    }

    /** Evicts idle connections. If there are none, closes {@code newest} and returns false. */
    private boolean makeRoom(ConnectionGuard newest) {
        List<Idle> idle = open.stream()
                .filter(connection -> connection != newest && connection.isIdle())
                .map(Idle::of)
                .sorted(Comparator.comparing(Idle::established)
                        .thenComparing(Idle::lastReadNanos, (a, b) -> Long.signum(a - b)))
                .limit(Math.max(1, open.size() / EVICTION_DIVISOR))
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
            // Remove the connection before it has closed, so that the next eviction picks a different one.
            if (open.remove(one.connection)) {
                evicted.incrementAndGet();
                one.connection.closeIfIdle();
            }
        }
    }

    /** Re-adds a connection that was chosen for eviction, but has become busy since. */
    void keep(ConnectionGuard connection) {
        open.add(connection);
    }

    void addStreams(int change) {
        streams.addAndGet(change);
    }

    /** Returns whether the global stream limit or heap budget is reached, and the count exceeds a fair share. */
    boolean isTooManyStreams(int streamCount) {
        int max = heap.admitsClient() ? limits.allStreams() : Math.min(limits.allStreams(), streams.get());
        return streams.get() >= max && streamCount > max / Math.max(1, open.size());
    }

    /** Reclaims memory from stalled clients if others need it. Call about once a second. */
    public void check() {
        open.forEach(ConnectionGuard::check);
        logDrops();
    }

    /** Stops listening, so that reverse proxies send their writes to another member, and then sends GOAWAY. */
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

    /**
     * Waits, after {@link #goAway}, until clients have acknowledged it (for up to two seconds) and all responses are
     * sent. Returns false if calls are still open at the deadline.
     */
    public boolean awaitSent(long deadlineNanos) throws InterruptedException {
        Set<ConnectionGuard> wereSending = new HashSet<>();
        long sendingNanos = System.nanoTime();
        while (true) {
            // Read this before hasOpenCalls(), or a call that arrives just before the GOAWAY ACK could be missed.
            boolean expectsCalls = System.nanoTime() - stoppingNanos < ACKNOWLEDGE_NANOS
                    && open.stream().anyMatch(ConnectionGuard::expectsCalls);
            List<ConnectionGuard> sending =
                    open.stream().filter(ConnectionGuard::hasOpenCalls).toList();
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

    /** Logs the numbers of refused and evicted connections, at most once a second. */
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
