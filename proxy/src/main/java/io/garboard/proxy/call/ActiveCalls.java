package io.garboard.proxy.call;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Member;
import io.garboard.core.service.RequestContext;
import io.garboard.proxy.metrics.GrpcMetrics;
import io.garboard.proxy.metrics.ResourceMetrics;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** The calls that a member serves: who is let in, how many are under way, and how all of them are ended. Any thread. */
public final class ActiveCalls {

    private static final String CLIENT_API_VERSION = "client-api-version";
    private static final String REQUIRE_LEADER = "hasleader";

    private final Member member;
    private final GrpcMetrics metrics;
    final SlowRequestLog slowRequests;
    final AccessLog access;
    private final Map<String, Boolean> auditedMethods = new ConcurrentHashMap<>();
    private final AtomicLong lastId = new AtomicLong();
    private final LongAdder unaryBegun = new LongAdder();
    private final LongAdder unaryEnded = new LongAdder();
    private final Set<StreamExchange<?, ?>> streams = ConcurrentHashMap.newKeySet();
    private volatile @Nullable CompletableFuture<Void> idle;
    private volatile boolean stopping;
    private volatile boolean refusing;

    /** @param warnNanos from which duration on a unary call is logged; 0 for never */
    public ActiveCalls(Member member, GrpcMetrics metrics, long warnNanos) {
        this.member = member;
        this.metrics = metrics;
        this.access = new AccessLog(member);
        this.slowRequests = new SlowRequestLog(member, metrics.resources(), warnNanos);
    }

    boolean isAudited(String method) {
        Boolean known = auditedMethods.get(method);
        return known != null ? known : auditedMethods.computeIfAbsent(method, AccessLog::isAudited);
    }

    long nextId() {
        return lastId.incrementAndGet();
    }

    // ---- who is let in ----

    /**
     * Asks of a call what etcd asks, in etcd's order: the member has not stopped, may serve it as a learner, understands
     * the client's version header, and knows a leader if the client insists on one.
     *
     * @return null admits the call
     */
    @Nullable
    Status refusal(boolean stream, boolean servedByLearner, Exchange.Transport<?> client) {
        EtcdError refused = null;
        if (refusing) {
            refused = EtcdError.STOPPED;
        } else if (!servedByLearner && member.isLearner()) {
            refused = EtcdError.NOT_SUPPORTED_FOR_LEARNER;
        } else {
            String header = client.header(CLIENT_API_VERSION);
            String version = header == null ? "unknown" : header;
            if (!isUtf8(version)) {
                refused = EtcdError.INVALID_CLIENT_API_VERSION;
            } else {
                metrics.clientRequest(stream, version);
                refused = requiresLeader(client) && !member.hasLeader() ? EtcdError.NO_LEADER : null;
            }
        }
        return refused == null ? null : GrpcErrors.status(refused);
    }

    /** Runs {@code next} once the member knows what the caller's token stands for; nearly always at once. */
    void awaitToken(RequestContext context, Runnable next) {
        member.auth().awaitToken(context, next);
    }

    /** Whether the client insists on a leader, and this member serves but knows none. */
    boolean lacksLeader(Exchange.Transport<?> client) {
        return !stopping && !member.hasLeader() && requiresLeader(client);
    }

    /** Whether this member cannot serve, and the client is etcd's Go client, which alone sends its version. */
    boolean suggestsFailover(Exchange.Transport<?> client) {
        return !member.unavailability().isEmpty() && isGoClient(client);
    }

    static boolean isGoClient(Exchange.Transport<?> client) {
        return client.header(CLIENT_API_VERSION) != null;
    }

    /** Whether this member has a hung fsync or cannot apply, so that it may miss events that the cluster commits. */
    boolean isStalled() {
        return member.fallsBehind();
    }

    boolean hasLeader() {
        return member.hasLeader();
    }

    String unavailability() {
        return member.unavailability();
    }

    boolean isStopping() {
        return stopping;
    }

    static boolean requiresLeader(Exchange.Transport<?> client) {
        return "true".equals(client.header(REQUIRE_LEADER));
    }

    /** Header values arrive as one char a byte. */
    private static boolean isUtf8(String value) {
        for (int i = 0; i < value.length(); i++) {
            if (value.charAt(i) >= 0x80) {
                return decodes(value.getBytes(StandardCharsets.ISO_8859_1));
            }
        }
        return true;
    }

    private static boolean decodes(byte[] bytes) {
        try {
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes));
            return true;
        } catch (CharacterCodingException e) {
            return false;
        }
    }

    // ---- calls under way ----

    void unaryBegins() {
        unaryBegun.increment();
    }

    void unaryEnds() {
        unaryEnded.increment();
        CompletableFuture<Void> waiting = idle;
        if (waiting != null && unaryUnderWay() <= 0) {
            waiting.complete(null);
        }
    }

    long unaryUnderWay() {
        // In this order: a call that ends in between is still counted, so 0 is never claimed too early.
        long done = unaryEnded.sum();
        return unaryBegun.sum() - done;
    }

    /** Which error a write gets whose time is over while it is on its way through the log. */
    Status timeout(long startedNanos) {
        return GrpcErrors.status(member.timeoutCause(System.nanoTime() - startedNanos));
    }

    ResourceMetrics resources() {
        return metrics.resources();
    }

    /** Adds a stream. An endless one ends at once if the member stops. */
    void add(StreamExchange<?, ?> stream) {
        streams.add(stream);
        if (stopping) {
            stream.memberStops();
        }
    }

    void remove(StreamExchange<?, ?> stream) {
        streams.remove(stream);
    }

    // ---- how they are ended ----

    /** To be called when no leader has been known for so long that streams which need one are ended. */
    public void leaderLost() {
        for (StreamExchange<?, ?> stream : streams) {
            if (stream.requiresLeader()) {
                stream.end(EtcdError.NO_LEADER);
            }
        }
    }

    /** Ends the streams that are better off on another member. */
    public void failOverStreams() {
        streams.forEach(StreamExchange::checkFailover);
    }

    /** The first step of a stop: ends the endless streams, also those that come later. Other calls are still served. */
    public void endStreams() {
        stopping = true;
        streams.forEach(StreamExchange::memberStops);
    }

    /** Refuses new calls and ends the endless streams; completes when the last unary call has been answered. */
    public CompletableFuture<Void> drain() {
        refusing = true;
        endStreams();
        CompletableFuture<Void> future = new CompletableFuture<>();
        idle = future;
        if (unaryUnderWay() <= 0) {
            future.complete(null);
        }
        return future;
    }
}
