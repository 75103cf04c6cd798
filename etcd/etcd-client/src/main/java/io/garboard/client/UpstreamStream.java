package io.garboard.client;

import io.garboard.client.UpstreamConnection.Opening;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * A call with many responses, which wait here until they are polled. What is not polled is not asked of the upstream beyond
 * some room. Any thread; the lock is held for moments only.
 */
final class UpstreamStream implements UpstreamCall.Listener {

    /** Of responses that wait; one that is longer waits alone. */
    private static final int WAITING_BYTES = 256 << 10;

    private final UpstreamEndpoints endpoints;
    private final Runnable onReady;
    private final Queue<byte[]> responses = new ArrayDeque<>();
    /** Requests that were made before the call began. */
    private final List<Opening> early = new ArrayList<>();

    private long waitingBytes;
    private boolean begun;
    private boolean closed;
    private boolean held;
    private boolean unseen;
    private @Nullable UpstreamCall call;
    private @Nullable Status end;

    UpstreamStream(UpstreamEndpoints endpoints, Runnable onReady) {
        this.endpoints = endpoints;
        this.onReady = onReady;
    }

    /** The first request begins the call. */
    void send(Opening request) {
        UpstreamCall current;
        synchronized (this) {
            if (begun && call == null) {
                early.add(request);
                return;
            }
            current = call;
            begun = true;
        }
        if (current == null) {
            endpoints.call(request, this, this::opened);
        } else {
            current.execute(() -> current.send(request.request()));
        }
    }

    private void opened(UpstreamCall opened) {
        List<Opening> requests;
        boolean unwanted;
        synchronized (this) {
            call = opened;
            unwanted = closed;
            requests = List.copyOf(early);
            early.clear();
        }
        if (unwanted) {
            opened.cancel();
        }
        requests.forEach(request -> opened.send(request.request()));
    }

    @Override
    public void message(byte[] message) {
        synchronized (this) {
            responses.add(message);
            waitingBytes += message.length;
        }
        onReady.run();
    }

    @Override
    public synchronized boolean hasRoom() {
        held = waitingBytes >= WAITING_BYTES;
        return !held;
    }

    @Override
    public void ended(Status status, boolean unseen) {
        synchronized (this) {
            end = status;
            this.unseen = unseen;
        }
        onReady.run();
    }

    /** Null if there is none now; then {@code onReady} follows. */
    byte @Nullable [] poll() {
        byte[] response;
        UpstreamCall waiting = null;
        synchronized (this) {
            response = responses.poll();
            if (response == null) {
                return null;
            }
            waitingBytes -= response.length;
            if (held && waitingBytes < WAITING_BYTES / 2) {
                held = false;
                waiting = call;
            }
        }
        if (waiting != null) {
            waiting.execute(waiting::roomAgain);
        }
        return response;
    }

    /** How the call has ended, once everything before that was polled; null before. */
    synchronized @Nullable Status end() {
        return responses.isEmpty() ? end : null;
    }

    /** Whether the call has ended without reaching a server. */
    synchronized boolean isUnseen() {
        return unseen;
    }

    /** Nobody polls any more. Idempotent. */
    void close() {
        UpstreamCall current;
        synchronized (this) {
            closed = true;
            responses.clear();
            current = call;
        }
        if (current != null) {
            current.execute(current::cancel);
        }
    }
}
