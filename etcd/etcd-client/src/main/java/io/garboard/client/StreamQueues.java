package io.garboard.client;

import static io.garboard.client.UpstreamConnection.WATCH_WINDOW_BYTES;

import com.google.protobuf.MessageLite;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The unsent requests and unread responses of an {@link UpstreamStream}, and the rules for when each direction pauses.
 * Guarded by the stream's lock, except for the methods that only use the account.
 *
 * <p>etcd reads no requests while its responses are unread, so a client that sends all its requests before it reads
 * depends on this class to buffer them. They take half of the budget, then spare direct memory, and then most of the
 * other half. After that, responses are read ahead, because the confirmation of a watch is smaller than most requests.
 * ADR 0029 says why such a client is served.
 */
final class StreamQueues {

    /** The size of queued responses at which reading pauses. A single response may exceed it. */
    private static final int WAITING_BYTES = 256 << 10;

    private final Runnable onReady;
    private final Runnable scheduleCheck;

    /** The stream's share of the watch memory budget; null unless it is a client's watch stream. */
    private WatchBudget.@Nullable Account account;

    /** The requests after the first one; null until that one is sent. */
    private @Nullable QueuedRequests queued;
    /** The number of requests that were passed to the call, and that it still buffers. */
    private int unwrittenRequests;

    private long unsentBytes;
    /** The part of {@link #unsentBytes} that is on the heap, and so is charged to the budget. */
    private long chargedUnsentBytes;

    private boolean requestsPaused;
    private boolean checkScheduled;
    /** Whether the next request goes to direct memory. */
    private boolean overflows;

    private Queue<byte[]> responses = new ArrayDeque<>();
    /** Whether {@link #responses} has grown by reading ahead. An {@link ArrayDeque} never shrinks. */
    private boolean hasReadAhead;

    private long waitingBytes;
    private int waitingBytesMax = WAITING_BYTES;
    /** The size of the response that is arriving; 0 between responses. */
    private int arrivingBytes;

    private boolean needsTurn;
    /** Whether the last poll found nothing. */
    private boolean drained;

    private boolean paused;

    /** @param scheduleCheck arranges one later call of {@link #checkMemory} */
    StreamQueues(Runnable onReady, Runnable scheduleCheck) {
        this.onReady = onReady;
        this.scheduleCheck = scheduleCheck;
    }

    void chargeTo(WatchBudget.Account budget) {
        account = budget;
        waitingBytesMax = WATCH_WINDOW_BYTES / 4;
    }

    boolean isBudgeted() {
        return account != null;
    }

    void charge(long changeBytes) {
        if (account != null && changeBytes != 0) {
            account.add(changeBytes);
        }
    }

    void evict(long heldBytes) {
        Objects.requireNonNull(account).end(heldBytes);
    }

    /** Drops the requests and the unfinished response of a call that has ended. Queued responses stay. */
    void callEnded() {
        endArrival();
        // The client may have to finish sending before it reads the status.
        dropUnsent();
    }

    /** Drops everything, and releases the stream's share of the budget. Idempotent. */
    void close() {
        responses.clear();
        dropUnsent();
        if (account != null) {
            account.close();
        }
    }

    // ---- requests ----

    boolean acceptsRequests() {
        requestsPaused = account != null && queued != null && !findRoomForRequest(account, queued);
        if (requestsPaused) {
            checkMemoryLater();
        }
        return !requestsPaused;
    }

    /** Returns whether another request fits, and sets {@link #overflows}. */
    private boolean findRoomForRequest(WatchBudget.Account budget, QueuedRequests requests) {
        overflows = false;
        // A few requests are unsent for a moment even while the upstream reads.
        if (requests.overflowBytes() == 0 && (unsentBytes <= waitingBytesMax || budget.hasRoomForRequests(false))) {
            return true;
        }
        if (!isBacklogged()) {
            return false;
        }
        while (!budget.hasRoomToOverflow()) {
            boolean heapHasRoom = budget.hasRoomForRequests(true);
            if (!heapHasRoom || requests.overflowBytes() == 0) {
                return heapHasRoom;
            }
            requests.moveSomeToHeap();
            chargeUnsent();
        }
        overflows = true;
        budget.markOverdrawn();
        checkMemoryLater();
        return true;
    }

    private void checkMemoryLater() {
        if (!checkScheduled) {
            checkScheduled = true;
            scheduleCheck.run();
        }
    }

    /** Ends the stream if it holds direct memory that others need. */
    void checkMemory() {
        checkScheduled = false;
        if (account != null && queued != null && queued.overflowBytes() > 0) {
            account.endIfDirectMemoryIsLow(unsentBytes);
            checkMemoryLater();
        }
    }

    /** Queues a request and returns true, unless it is the first. That one travels with the call's opening. */
    boolean queueUnlessFirst(MessageLite request) {
        if (queued == null) {
            queued = new QueuedRequests(request.getParserForType());
            return false;
        }
        queued.add(request, overflows);
        unsentBytes += QueuedRequests.sizeBytes(request);
        chargeUnsent();
        return true;
    }

    /** Removes and returns the oldest requests; none until all earlier ones are {@link #written}. */
    List<MessageLite> nextRequests() {
        if (unwrittenRequests > 0 || queued == null || queued.isEmpty()) {
            return List.of();
        }
        List<MessageLite> next = queued.removeSome();
        unwrittenRequests = next.size();
        chargeUnsent();
        return next;
    }

    /** Releases the memory of a written request. Returns whether paused requests may resume. */
    boolean written(int bytes) {
        unwrittenRequests--;
        // A write may still complete after the queue was dropped.
        unsentBytes = Math.max(0, unsentBytes - bytes);
        chargeUnsent();
        return requestsPaused && unsentBytes == 0;
    }

    private void chargeUnsent() {
        long heapBytes = unsentBytes - (queued == null ? 0 : queued.overflowBytes());
        charge(heapBytes - chargedUnsentBytes);
        chargedUnsentBytes = heapBytes;
    }

    private void dropUnsent() {
        if (queued != null) {
            queued.clear();
        }
        unsentBytes = 0;
        chargeUnsent();
    }

    // ---- responses ----

    /** Charges the start of a response. Returns whether the rest waits for a turn, which only a poll can begin. */
    boolean responseBegins(int messageBytes) {
        arrivingBytes = messageBytes;
        needsTurn = messageBytes > WATCH_WINDOW_BYTES;
        charge(Math.min(messageBytes, WATCH_WINDOW_BYTES));
        return needsTurn;
    }

    void addResponse(byte[] message) {
        responses.add(message);
        waitingBytes += message.length;
        if (account != null) {
            charge(account.costBytes(message) - Math.min(arrivingBytes, WATCH_WINDOW_BYTES));
        }
        endArrival();
    }

    private void endArrival() {
        if (account != null && arrivingBytes > WATCH_WINDOW_BYTES) {
            account.arrived();
        }
        arrivingBytes = 0;
        needsTurn = false;
    }

    /** Returns whether more responses may be read. If not, reading counts as paused. */
    boolean acceptsResponses() {
        paused = isBacklogged();
        if (paused && requestsPaused && unsentBytes > 0 && account != null) {
            if (!needsTurn && account.hasRoomToReadAhead()) {
                paused = false;
                hasReadAhead = true;
            } else {
                account.warnIfBlocked();
            }
        }
        return !paused;
    }

    /** Whether further responses wait for the client to read. */
    private boolean isBacklogged() {
        return needsTurn || waitingBytes >= waitingBytesMax;
    }

    boolean isReadingPaused() {
        return paused;
    }

    /** Ends a pause in reading if the client has caught up, and returns whether it did. */
    boolean tryResumeReading() {
        boolean resumes = paused && !needsTurn && waitingBytes < waitingBytesMax / 2;
        if (resumes) {
            paused = false;
        }
        return resumes;
    }

    boolean hasResponses() {
        return !responses.isEmpty();
    }

    byte @Nullable [] pollResponse() {
        byte[] response = responses.poll();
        if (response != null) {
            waitingBytes -= response.length;
            if (hasReadAhead && responses.isEmpty()) {
                responses = new ArrayDeque<>();
                hasReadAhead = false;
            }
        }
        if (account != null) {
            settle(account, response);
        }
        return response;
    }

    private void settle(WatchBudget.Account budget, byte @Nullable [] polled) {
        if (polled != null) {
            budget.add(-budget.costBytes(polled));
            if (polled.length > WATCH_WINDOW_BYTES) {
                budget.endTurn();
            }
        } else if (needsTurn && drained) {
            needsTurn = !budget.tryBeginTurn(arrivingBytes);
        } else if (needsTurn) {
            // Admit the large response only at the next poll, which proves that the client is still reading.
            onReady.run();
        }
        drained = polled == null;
        budget.polled();
    }
}
