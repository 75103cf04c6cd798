package io.garboard.proxy.transport;

import io.garboard.core.service.Caller;
import io.garboard.core.service.ResponseRoom;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.util.AttributeKey;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's identity and the memory held for its connection: partial and queued requests, and unsent responses. A
 * client over its limit waits without delaying others. A read is "long" if it may return more than a few dozen rows.
 * Confined to the event loop, except for {@link #isFree}, {@link #responseCreated} and {@link #advanceLater}.
 */
public final class ClientConnection implements ResponseRoom {

    /** @param wasDropped whether the read has run before, and {@link #mayKeep} has refused its response */
    private record WaitingRead(boolean isLong, boolean wasDropped, Runnable retry) {}

    private static final AttributeKey<ClientConnection> KEY = AttributeKey.valueOf(ClientConnection.class, "client");

    /** Below this many buffered bytes, a connection's requests and small reads are exempt from the global limit. */
    private static final long LOW_WATER_BYTES = 64 << 10;

    private static final long SOCKET_BACKLOG_BYTES = 256 << 10;

    /** Smaller responses are not counted while they wait for the event loop: even 10,000 take little memory. */
    private static final long SMALL_RESPONSE_BYTES = 4096;

    private final Executor eventLoop;
    private final BufferedBytes globalBuffers;
    private final long maxBytes;
    /** Null until attached, and in tests. */
    private volatile @Nullable Channel channel;

    private @Nullable Caller caller;
    private @Nullable Caller unnamed;

    private final CallQueue calls = new CallQueue(this);
    final Uploads uploads;
    private final Deque<WaitingRead> waitingReads = new ArrayDeque<>(2);
    private final AtomicBoolean advanceScheduled = new AtomicBoolean();
    private boolean advancing;
    private volatile boolean closing;
    private volatile boolean closed;

    private long requestBytes;

    /** The part of {@link #requestBytes} that is held by long-waiting calls, such as lock requests. */
    private long retainedBytes;
    /** The bytes received on streams whose handlers have not asked for the next request yet. */
    private long unreadBytes;
    /** The bytes reserved by {@link #beginReadAhead}, for response chunks beyond a stream's flow-control window. */
    private long readAheadBytes;

    /** The bytes of finished responses that have not reached the flow controller yet. Small ones are not counted. */
    private final AtomicLong createdBytes = new AtomicLong();
    /** The response bytes that wait for the client's flow-control window. Written by the event loop. */
    private volatile long unsentBytes;
    /**
     * The size of the largest response since the buffers last drained. Reads of few rows do not count it against the
     * limit, so that one large response cannot delay lease renewals on the same connection. Written by the event loop.
     */
    private volatile long largestResponseBytes;
    // The amounts last reported to the global totals.
    private long reportedResponseBytes;
    private long reportedRequestBytes;

    ClientConnection(Executor eventLoop, BufferedBytes globalBuffers, long maxBytes) {
        this.eventLoop = eventLoop;
        this.globalBuffers = globalBuffers;
        this.maxBytes = maxBytes;
        this.uploads = new Uploads(this, globalBuffers, maxBytes);
    }

    void attach(Channel connected) {
        channel = connected;
        connected.attr(KEY).set(this);
    }

    /**
     * Returns the size of the channel's outbound buffer. Armeria does not bound it, so responses pile up there if a
     * client opens its flow-control windows and stops reading. Thread-safe.
     */
    static long socketQueueBytes(@Nullable Channel channel) {
        ChannelOutboundBuffer outbound =
                channel == null ? null : channel.unsafe().outboundBuffer();
        return outbound == null ? 0 : outbound.totalPendingWriteBytes();
    }

    /** Closes the connection without waiting for the client. */
    public void close() {
        Channel connected = channel;
        ConnectionGuard guard = connected == null ? null : connected.pipeline().get(ConnectionGuard.class);
        if (guard != null) {
            guard.close();
        }
    }

    /** Stops starting queued calls, which would otherwise use the capacity freed as the streams close one by one. */
    void closing() {
        closing = true;
    }

    /** Called after all streams have ended. Wakes the waiters, which find their calls cancelled. */
    void closed() {
        closed = true;
        closing = true;
        globalBuffers.stopWaiting(this);
        buffersFreed();
    }

    /** Updates the global buffer totals when the socket has closed, since no periodic check will follow. */
    void buffersFreed() {
        unread(0);
        advanceLater();
    }

    /** Returns whether so many bytes wait for the socket that the progress of writes should be monitored. */
    static boolean hasSocketBacklog(Channel channel) {
        return socketQueueBytes(channel) > SOCKET_BACKLOG_BYTES;
    }

    /** Returns the channel's connection. The first call obtains the client's identity from {@code identity}. */
    public static ClientConnection of(Channel channel, Supplier<Caller> identity) {
        ClientConnection connection = channel.attr(KEY).get();
        if (connection == null) {
            throw new IllegalStateException("a connection without its guard: " + channel);
        }
        if (connection.caller == null) {
            connection.caller = identity.get();
        }
        return connection;
    }

    /** A connection without a channel or a memory limit. */
    public static ClientConnection of(Caller caller) {
        ClientConnection made =
                new ClientConnection(Runnable::run, new BufferedBytes(Long.MAX_VALUE), Long.MAX_VALUE / 2);
        made.caller = caller;
        return made;
    }

    public Caller caller() {
        if (caller == null) {
            throw new IllegalStateException("the caller has not been identified");
        }
        return caller;
    }

    /** The caller without its certificate identity. Cached, because fair queues compare callers by reference. */
    public Caller unnamedCaller() {
        Caller known = unnamed;
        if (known == null) {
            Caller named = caller();
            known = named.name().isEmpty() ? named : new Caller("", named.address(), Set.of());
            unnamed = known;
        }
        return known;
    }

    /** Returns the most request bytes that {@link #hold} ever accepts. */
    public long maxBytes() {
        return maxBytes;
    }

    public CallQueue.Slot newSlot() {
        return calls.new Slot();
    }

    /** Whether reading from the socket should slow down. */
    boolean isBacklogged() {
        return calls.isBacklogged() || !hasRoom(false);
    }

    /**
     * Returns whether queued work may start. While the connection is open, {@code withinLimits} decides. While it is
     * closing, nothing starts. Once it is closed, everything starts, and finds that its call has ended.
     */
    boolean admits(boolean withinLimits) {
        return closing ? closed : withinLimits;
    }

    /**
     * Charges request bytes to this connection. Returns false, and charges nothing, if they exceed its limit, or if the
     * global limit is reached and the connection would hold more than {@link #LOW_WATER_BYTES}.
     */
    public boolean hold(long moreBytes) {
        long sum = requestBytes + moreBytes;
        if (sum > maxBytes || (sum > LOW_WATER_BYTES && globalBuffers.isFullOfRequests())) {
            return false;
        }
        requestBytes = sum;
        report();
        return true;
    }

    /** Charges bytes like {@link #hold}, for a complete request that a long-waiting call keeps in memory. */
    public boolean retain(long bytes) {
        boolean fits = hold(bytes);
        retainedBytes += fits ? bytes : 0;
        return fits;
    }

    public void releaseRetained(long bytes) {
        retainedBytes -= bytes;
        release(bytes);
    }

    /**
     * Tries to reserve room for a response chunk that exceeds its stream's flow-control window. This fails beyond half
     * of the connection's limit or of the global one, which leaves the rest to other reads.
     */
    public boolean beginReadAhead(int chunkBytes) {
        boolean fits = Math.max(readAheadBytes, unsentBytes) + chunkBytes <= maxBytes / 2
                && !globalBuffers.isHalfFullOfResponses();
        readAheadBytes += fits ? chunkBytes : 0;
        return fits;
    }

    public void endReadAhead(int chunkBytes) {
        readAheadBytes -= chunkBytes;
    }

    /** Returns whether {@code pausedBytes}, held by streams that the client is not reading, delay other reads. */
    boolean areReadsHeldUpBy(long pausedBytes) {
        return globalBuffers.isFullOfResponses()
                ? pausedBytes >= maxBytes / 4
                : pausedBytes >= maxBytes && !waitingReads.isEmpty();
    }

    /** Returns whether another large request may queue. Even while queued, it can fill its flow-control window. */
    boolean mayBeginUpload() {
        return !uploads.isAnyWaiting() || !globalBuffers.isFullOfRequests();
    }

    /** Undoes {@link #hold}. */
    public void release(long heldBytes) {
        requestBytes -= heldBytes;
        report();
    }

    @Override
    public boolean isFree(boolean isLong, Runnable retry) {
        if (hasRoom(isLong)) {
            return true;
        }
        try {
            eventLoop.execute(() -> {
                waitingReads.add(new WaitingRead(isLong, false, retry));
                globalBuffers.waitingReads.incrementAndGet();
                advance();
            });
        } catch (RejectedExecutionException _) {
            // The server has stopped, so there is nothing to wait for.
            return true;
        }
        return false;
    }

    /**
     * Runs {@code retry} once the response that {@link #mayKeep} has refused could be kept. It does not wait like a long
     * read, nor behind one, since other clients' gets can keep the global limit exceeded for ever.
     */
    public void awaitRoomToKeep(Runnable retry) {
        waitingReads.addFirst(new WaitingRead(false, true, retry));
        globalBuffers.waitingReads.incrementAndGet();
        advanceLater();
    }

    private boolean hasRoom(WaitingRead read) {
        return hasRoom(read.isLong) && admits(!read.wasDropped || !globalBuffers.isAtHardLimitWithout(0));
    }

    private boolean hasRoom(boolean isLong) {
        long waitingBytes = waitingBytes(isLong);
        return admits(waitingBytes < maxBytes
                && (!globalBuffers.isFullOfResponses() || (!isLong && waitingBytes < LOW_WATER_BYTES)));
    }

    /** Returns the buffered response bytes, less the largest response unless {@code isLong} (a read of many rows). */
    private long waitingBytes(boolean isLong) {
        return createdBytes.get() + unsentBytes + socketQueueBytes(channel) - (isLong ? 0 : largestResponseBytes);
    }

    /** Counts a response until the event loop calls {@link #responseDequeued}. Small ones are ignored. */
    public void responseCreated(long sizeBytes) {
        if (sizeBytes >= SMALL_RESPONSE_BYTES) {
            createdBytes.addAndGet(sizeBytes);
            globalBuffers.countResponses(sizeBytes);
        }
    }

    public void responseDequeued(long sizeBytes) {
        if (sizeBytes >= SMALL_RESPONSE_BYTES) {
            createdBytes.addAndGet(-sizeBytes);
            globalBuffers.countResponses(-sizeBytes);
            advance();
        }
    }

    /**
     * Returns whether a finished response may be buffered until it is sent. This check is needed because requests are
     * admitted before their response size is known. A response of 64 KiB or more is refused once buffered responses
     * reach twice the global limit. A write's response is also refused once they reach twice the connection's limit,
     * since 1,000 writes that return rows may run at once. Responses below 4 KiB are always kept.
     */
    public boolean mayKeep(long responseBytes, boolean ofWrite) {
        if (responseBytes < SMALL_RESPONSE_BYTES) {
            return true;
        }
        return (responseBytes < LOW_WATER_BYTES || !globalBuffers.isAtHardLimitWithout(responseBytes))
                && (!ofWrite || unsentBytes + socketQueueBytes(channel) < 2 * maxBytes);
    }

    /** Returns whether buffered responses have reached twice the global limit, and the next has 64 KiB or more. */
    public boolean isTooFullFor(LongSupplier nextResponseBytes) {
        return globalBuffers.isAtHardLimitWithout(0) && nextResponseBytes.getAsLong() >= LOW_WATER_BYTES;
    }

    /** Reports a backlog in the socket's queue at once. No flow controller does so for HTTP/1.1. */
    void reportSocketBacklog() {
        if (socketQueueBytes(channel) > SOCKET_BACKLOG_BYTES) {
            report();
        }
    }

    /** Counts bytes queued for sending or, if negative, bytes sent or discarded. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // written by one thread
    void unsent(long changeBytes) {
        unsentBytes += changeBytes;
        if (changeBytes > largestResponseBytes) {
            // Each response is queued in a single write, so changeBytes is its full size.
            largestResponseBytes = changeBytes;
        }
        if (changeBytes < 0) {
            bytesSent();
        } else {
            report();
        }
    }

    /** Called when bytes have moved to the outbound buffer, or from there to the socket. */
    void bytesSent() {
        if (unsentBytes == 0 && socketQueueBytes(channel) < LOW_WATER_BYTES) {
            largestResponseBytes = 0;
        }
        report();
        if (isAnythingWaiting()) {
            // Deferred: this is called during a write, and a resumed call may write too.
            advanceLater();
        }
    }

    private boolean isAnythingWaiting() {
        return !calls.isEmpty() || !waitingReads.isEmpty() || uploads.isAnyWaiting();
    }

    /** Reports this connection's buffered bytes to the global totals, in large steps to reduce contention. */
    void report() {
        long responses = responseBytes();
        if (isWorthReporting(responses, reportedResponseBytes)) {
            long change = responses - reportedResponseBytes;
            reportedResponseBytes = responses;
            globalBuffers.countResponses(change);
        }
        long requests = requestBytes + unreadBytes + uploads.waitingBytes();
        if (isWorthReporting(requests, reportedRequestBytes)) {
            globalBuffers.countRequests(requests - reportedRequestBytes);
            reportedRequestBytes = requests;
        }
    }

    private static boolean isWorthReporting(long bytes, long reported) {
        return Math.abs(bytes - reported) >= LOW_WATER_BYTES || (bytes == 0 && reported != 0);
    }

    void unread(long nowBytes) {
        unreadBytes = nowBytes;
        report();
    }

    long heldBytes() {
        return requestBytes + unreadBytes + uploads.waitingBytes() + responseBytes();
    }

    /** Returns the response bytes that wait for the client to read them. */
    long responseBytes() {
        return unsentBytes + socketQueueBytes(channel);
    }

    /**
     * Returns whether significant request memory cannot be freed until the client sends more, or reads its responses.
     * Queued and retained requests do not count, because they wait for the member.
     */
    boolean hasRequestsWaitingOnClient() {
        long owedBytes = (calls.isEmpty() ? requestBytes - retainedBytes : 0) + (responseBytes() > 0 ? unreadBytes : 0);
        return uploads.isAnyArriving() || owedBytes >= LOW_WATER_BYTES;
    }

    /** Schedules {@link #advance} on the event loop. Thread-safe. */
    void advanceLater() {
        if (advanceScheduled.compareAndSet(false, true)) {
            try {
                eventLoop.execute(() -> {
                    advanceScheduled.set(false);
                    advance();
                });
            } catch (RejectedExecutionException _) {
                // The server has stopped.
            }
        }
    }

    /** Starts the waiting reads and calls that now fit. They may reenter this method. */
    void advance() {
        if (advancing || !isAnythingWaiting()) {
            return;
        }
        advancing = true;
        try {
            advanceReads();
            calls.advance();
            uploads.advance();
        } finally {
            advancing = false;
        }
    }

    private void advanceReads() {
        while (!waitingReads.isEmpty() && hasRoom(waitingReads.element())) {
            globalBuffers.waitingReads.decrementAndGet();
            waitingReads.remove().retry.run();
        }
        // If only the global limit blocks the next read, ask to be woken, since other connections must free that
        // memory. Otherwise, advance() runs again when this connection sends a response or closes.
        if (!closing && !waitingReads.isEmpty() && waitingBytes(waitingReads.element().isLong) < maxBytes) {
            globalBuffers.await(this);
            if (hasRoom(waitingReads.element())) {
                // Room has become free before the connection was registered.
                advanceLater();
            }
        }
    }
}
