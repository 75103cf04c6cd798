package io.garboard.proxy.transport;

import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes memory back from a client that has stopped reading or sending, when other calls need it or the member stops.
 * Where possible, it first ends the calls that hold the memory. It closes the connection only after a longer stall, so
 * that a client that merely pauses keeps its watches. Confined to the event loop.
 */
final class StallMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(StallMonitor.class);

    /** A client that holds significant memory is stalled if it transfers fewer bytes than this between two checks. */
    static final int STALLED_BYTES = 64 << 10;

    // How many consecutive checks must find a client stalled before its calls are ended, or its connection is closed.
    // Checks run every second, and the first only notices pending data, so these mean two and seven seconds.
    private static final int CHECKS_TO_RESET = 3;
    private static final int CHECKS_TO_CLOSE = 8;

    private static final long CHECK_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(900);

    private final Channel channel;
    private final ClientConnection client;
    private final BufferedBytes globalBuffers;
    private final PacedReader reader;
    private final Runnable close;

    private @Nullable OpenStreams streams;
    private @Nullable ForgivingFlowController responses;

    private long checkedNanos = System.nanoTime() - CHECK_NANOS_MIN;
    private long sentBytes;
    private long receivedBytes;
    private int unreadChecks;
    private int unfinishedChecks;

    StallMonitor(
            Channel channel, ClientConnection client, BufferedBytes globalBuffers, PacedReader reader, Runnable close) {
        this.channel = channel;
        this.client = client;
        this.globalBuffers = globalBuffers;
        this.reader = reader;
        this.close = close;
    }

    /** Starts monitoring individual streams. Called once the connection is known to use HTTP/2. */
    void watch(OpenStreams open, ForgivingFlowController flow) {
        streams = open;
        responses = flow;
    }

    void sent(int bytes) {
        sentBytes += bytes;
    }

    void received(int bytes) {
        receivedBytes += bytes;
    }

    /**
     * Checks whether the client has stalled, and reclaims its memory if needed. Call about once a second. While the
     * server itself has paused reading, the check is skipped, unless responses pile up at the socket.
     */
    void check(long nowNanos, boolean stopping) {
        // Skip the checks that piled up while the event loop was blocked.
        if (nowNanos - checkedNanos < CHECK_NANOS_MIN) {
            return;
        }
        checkedNanos = nowNanos;
        client.unread(streams == null ? 0 : streams.unreadBytes(STALLED_BYTES));
        // A socket without a backlog drains unobserved, and a read may be waiting for that room.
        client.bytesSent();
        if (!reader.isPaused() || ClientConnection.hasSocketBacklog(channel)) {
            unreadChecks = sentBytes < STALLED_BYTES && client.responseBytes() >= STALLED_BYTES ? unreadChecks + 1 : 0;
            unfinishedChecks =
                    receivedBytes < STALLED_BYTES && client.hasRequestsWaitingOnClient() ? unfinishedChecks + 1 : 0;
            reclaimMemory(stopping);
        }
        // Clear the counters last, because the bytes that a stream reset discards count as sent.
        sentBytes = 0;
        receivedBytes = 0;
    }

    private void reclaimMemory(boolean stopping) {
        long heldBytes = client.heldBytes();
        int ended = resetResponses();
        if (client.uploads.keepsOthersWaiting() && unfinishedChecks >= CHECKS_TO_RESET) {
            ended += client.uploads.evict();
        }
        if (ended > 0) {
            LOG.warn(
                    "ended {} calls of stalled client {}, whose memory others need: {} bytes were buffered",
                    ended,
                    channel.remoteAddress(),
                    heldBytes);
        }
        boolean needsRequests = stopping || globalBuffers.isFullOfRequests();
        // Unread responses matter when request memory is short too, since they hold up the client's queued requests.
        boolean needsResponses = needsRequests || globalBuffers.isFullOfResponses();
        if ((needsResponses && unreadChecks >= CHECKS_TO_CLOSE && client.responseBytes() >= STALLED_BYTES)
                || (needsRequests && unfinishedChecks >= CHECKS_TO_CLOSE && client.hasRequestsWaitingOnClient())) {
            LOG.warn(
                    "closing connection to stalled client {}: {} bytes are buffered",
                    channel.remoteAddress(),
                    client.heldBytes());
            close.run();
        }
    }

    private int resetResponses() {
        OpenStreams open = streams;
        if (open == null || responses == null) {
            return 0;
        }
        responses.countBlocked();
        // Streams that are blocked by flow control, and watches, get the longer timeout, because a slow reader may take
        // seconds to reopen its window.
        Map<Http2Stream, Long> paused = responses.blockedFor(CHECKS_TO_CLOSE);
        int ended = 0;
        if (globalBuffers.isFullOfResponses()) {
            List<Http2Stream> stalled = responses
                    .withLargePayload()
                    .filter(stream -> paused.containsKey(stream)
                            || unreadChecks >= (stream.state().remoteSideOpen() ? CHECKS_TO_CLOSE : CHECKS_TO_RESET))
                    .distinct()
                    .toList();
            stalled.forEach(open::reset);
            stalled.forEach(paused::remove);
            ended = stalled.size();
        }
        long pausedBytes = paused.values().stream().mapToLong(Long::longValue).sum();
        for (var largest : paused.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .toList()) {
            if (client.areReadsHeldUpBy(pausedBytes)) {
                open.reset(largest.getKey());
                pausedBytes -= largest.getValue();
                ended++;
            }
        }
        return ended;
    }
}
