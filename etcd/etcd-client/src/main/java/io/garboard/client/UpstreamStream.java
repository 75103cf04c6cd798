package io.garboard.client;

import static io.garboard.client.UpstreamConnection.WATCH_WINDOW_BYTES;

import com.google.protobuf.MessageLite;
import io.garboard.client.UpstreamConnection.Opening;
import io.garboard.core.service.Caller;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A streaming call whose responses are queued until they are polled. A full queue applies backpressure to the upstream.
 * Thread-safe; the lock is held only briefly.
 *
 * <p>etcd reads no requests while its responses are unread, so a client that sends all its requests before it reads
 * depends on this class to buffer them. They take half of the budget, then spare direct memory, and then most of the
 * other half. After that, responses are read ahead, because the confirmation of a watch is smaller than most requests.
 */
final class UpstreamStream implements UpstreamCall.Listener {

    /** The size of queued responses at which reading pauses. A single response may exceed it. */
    private static final int WAITING_BYTES = 256 << 10;

    /** How often direct memory is checked while requests are paused or stored there. Its use causes no callbacks. */
    private static final long CHECK_MILLIS = 500;

    private final UpstreamEndpoints endpoints;
    private final Runnable onReady;
    private Queue<byte[]> responses = new ArrayDeque<>();
    /** Whether {@link #responses} has grown by reading ahead. An {@link ArrayDeque} never shrinks. */
    private boolean hasReadAhead;

    /** The requests after the first one; null until that one is sent. */
    private @Nullable QueuedRequests queued;

    // These two are confined to the call's event loop.
    private int unwrittenRequests;
    private boolean writing;

    /** This stream's share of the watch memory budget; null unless it is a client's watch stream. */
    private WatchBudget.@Nullable Account account;

    private int waitingBytesMax = WAITING_BYTES;
    /** The size of the response that is arriving; 0 between responses. */
    private int arrivingBytes;

    private boolean needsTurn;
    /** Whether the last poll found nothing. */
    private boolean drained;

    private long unsentBytes;
    /** The part of {@link #unsentBytes} that is on the heap, and so is charged to the budget. */
    private long chargedUnsentBytes;

    private boolean requestsPaused;
    private boolean checkScheduled;
    /** Whether the next request goes to direct memory. */
    private boolean overflows;

    private long waitingBytes;
    private boolean closed;
    private boolean paused;
    private boolean unseen;
    private @Nullable UpstreamCall call;
    private @Nullable Status end;

    UpstreamStream(UpstreamEndpoints endpoints, Runnable onReady) {
        this.endpoints = endpoints;
        this.onReady = onReady;
    }

    /** Charges a client's stream to the budget. Call it before the first request. */
    synchronized void chargeTo(WatchBudget budget, Caller caller) {
        Executor loop = endpoints.ownLoop();
        account = budget
        .new Account(
                caller,
                onReady,
                status -> loop.execute(() -> {
                    close();
                    ended(status, false);
                }));
        waitingBytesMax = WATCH_WINDOW_BYTES / 4;
    }

    /** Charges bytes to this stream's memory budget, if it has one. A negative amount releases them. */
    void charge(long changeBytes) {
        if (account != null && changeBytes != 0) {
            account.add(changeBytes);
        }
    }

    /** Ends a client's stream for lack of memory. No queued response is delivered after this. */
    void evict(long heldBytes) {
        close();
        Objects.requireNonNull(account).end(heldBytes);
    }

    boolean acceptsRequests() {
        UpstreamCall waiting;
        synchronized (this) {
            requestsPaused = account != null && queued != null && !findRoomForRequest(account, queued);
            if (!requestsPaused) {
                return true;
            }
            checkMemoryLater();
            waiting = paused ? call : null;
        }
        if (waiting != null) {
            waiting.execute(waiting::resumeReading);
        }
        return false;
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
            var unused = endpoints.ownLoop().schedule(this::checkMemory, CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void checkMemory() {
        synchronized (this) {
            checkScheduled = false;
            if (account != null && queued != null && queued.overflowBytes() > 0) {
                account.endIfDirectMemoryIsLow(unsentBytes);
                checkMemoryLater();
            }
        }
        onReady.run();
    }

    /** Sends a request. The first one starts the call. */
    void send(Opening request) {
        boolean first;
        UpstreamCall current;
        synchronized (this) {
            if (closed || end != null) {
                return;
            }
            first = queued == null;
            if (queued == null) {
                queued = new QueuedRequests(request.request().getParserForType());
            } else {
                queued.add(request.request(), overflows);
                unsentBytes += QueuedRequests.sizeBytes(request.request());
                chargeUnsent();
            }
            current = call;
        }
        if (first) {
            endpoints.call(request, this, this::opened);
        } else if (current != null) {
            current.execute(() -> writeQueued(current));
        }
    }

    private void opened(UpstreamCall opened) {
        boolean unwanted;
        synchronized (this) {
            call = opened;
            unwanted = closed;
        }
        if (unwanted) {
            opened.cancel();
        }
        writeQueued(opened);
    }

    /** Passes the queued requests to the call, a few at a time, as it writes them. Runs on the call's event loop. */
    private void writeQueued(UpstreamCall target) {
        // A write may complete inline, and recursion would then overflow the stack.
        if (writing) {
            return;
        }
        writing = true;
        try {
            for (List<MessageLite> next = nextRequests(); !next.isEmpty(); next = nextRequests()) {
                unwrittenRequests = next.size();
                for (MessageLite request : next) {
                    int bytes = QueuedRequests.sizeBytes(request);
                    target.send(request, () -> written(target, bytes));
                }
            }
        } finally {
            writing = false;
        }
    }

    private synchronized List<MessageLite> nextRequests() {
        if (unwrittenRequests > 0 || queued == null || queued.isEmpty()) {
            return List.of();
        }
        List<MessageLite> next = queued.removeSome();
        chargeUnsent();
        return next;
    }

    private void written(UpstreamCall target, int bytes) {
        boolean resume;
        synchronized (this) {
            // A write may still complete after the queue was dropped.
            unsentBytes = Math.max(0, unsentBytes - bytes);
            chargeUnsent();
            resume = requestsPaused && unsentBytes == 0;
        }
        unwrittenRequests--;
        writeQueued(target);
        if (resume) {
            onReady.run();
        }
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

    @Override
    public boolean isBudgeted() {
        return account != null;
    }

    @Override
    public void begins(int messageBytes) {
        boolean isLarge = messageBytes > WATCH_WINDOW_BYTES;
        synchronized (this) {
            arrivingBytes = messageBytes;
            needsTurn = isLarge;
            charge(Math.min(messageBytes, WATCH_WINDOW_BYTES));
        }
        if (isLarge) {
            onReady.run();
        }
    }

    @Override
    public void message(byte[] message) {
        synchronized (this) {
            if (closed) {
                return;
            }
            responses.add(message);
            waitingBytes += message.length;
            if (account != null) {
                charge(account.costBytes(message) - Math.min(arrivingBytes, WATCH_WINDOW_BYTES));
            }
            endArrival();
        }
        onReady.run();
    }

    private void endArrival() {
        if (account != null && arrivingBytes > WATCH_WINDOW_BYTES) {
            account.arrived();
        }
        arrivingBytes = 0;
        needsTurn = false;
    }

    @Override
    public synchronized boolean hasRoom() {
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

    @Override
    public void ended(Status status, boolean unseen) {
        synchronized (this) {
            end = status;
            this.unseen = unseen;
            endArrival();
            // The client may have to finish sending before it reads the status.
            dropUnsent();
        }
        onReady.run();
    }

    /** Returns the next response, or null if none is queued. {@code onReady} is called when one arrives. */
    byte @Nullable [] poll() {
        byte[] response;
        UpstreamCall waiting = null;
        synchronized (this) {
            response = responses.poll();
            if (response != null) {
                waitingBytes -= response.length;
                if (hasReadAhead && responses.isEmpty()) {
                    responses = new ArrayDeque<>();
                    hasReadAhead = false;
                }
                if (end != null && responses.isEmpty()) {
                    // The caller may hold this response back, and would then not ask for the call's end again.
                    onReady.run();
                }
            }
            if (account != null) {
                settle(account, response);
            }
            if (paused && !needsTurn && waitingBytes < waitingBytesMax / 2) {
                paused = false;
                waiting = call;
            }
        }
        if (waiting != null) {
            waiting.execute(waiting::resumeReading);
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

    /** Returns the call's final status once it has ended and all responses were polled; null until then. */
    synchronized @Nullable Status end() {
        return responses.isEmpty() ? end : null;
    }

    /** Whether the call has ended, even if responses are still queued. Further requests are dropped. */
    synchronized boolean hasEnded() {
        return end != null;
    }

    /** Whether the call has ended without reaching a server. */
    synchronized boolean isUnseen() {
        return unseen;
    }

    /** Cancels the call and drops the queued responses. Idempotent. */
    void close() {
        UpstreamCall current;
        synchronized (this) {
            closed = true;
            responses.clear();
            dropUnsent();
            if (account != null) {
                account.close();
            }
            current = call;
        }
        if (current != null) {
            current.execute(current::cancel);
        }
    }
}
