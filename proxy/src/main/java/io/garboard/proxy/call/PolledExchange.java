package io.garboard.proxy.call;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A stream whose responses are queued in the member, and polled only when the transport is writable. A client that does
 * not read therefore blocks only its own responses, whose size the member bounds.
 */
public abstract class PolledExchange<I extends MessageLite, O extends MessageLite> extends StreamExchange<I, O> {

    /** After this many writes, the stream yields to the other streams on the event loop. */
    private static final int MAX_WRITES_PER_ROUND = 8;

    /** The maximum number of responses in one write. A write also ends once it reaches {@link #WRITE_BYTES}. */
    private static final int MAX_MESSAGES = 256;

    private static final int WRITE_BYTES = 64 << 10;

    private final AtomicBoolean pumpScheduled = new AtomicBoolean();
    private boolean pumping;

    protected PolledExchange(Opening<O> opening) {
        super(opening);
    }

    /** Returns the next response, or null. After null, the subclass calls {@link #schedulePump} once one is ready. */
    protected abstract @Nullable O poll();

    /** Returns the status to end the stream with, or null to continue. Called before and after each write. */
    protected abstract @Nullable Status ending();

    /** Returns whether the next response is the rest of the last one. Both then go into one write, however large. */
    protected boolean holdsRest() {
        return false;
    }

    /** Called on the event loop after {@link #schedulePump}, even if the transport is not writable. */
    protected void awakened() {}

    /** Called after a response is passed to the transport. Responses in one write share its duration evenly. */
    protected void sent(O response, long nanos) {}

    /** Schedules polling on the event loop. Thread-safe; calls made before it runs are coalesced. */
    protected final void schedulePump() {
        if (pumpScheduled.compareAndSet(false, true)) {
            laterOnEventLoop(this::pumpNow);
        }
    }

    private void pumpNow() {
        // Clear the flag first, so that a response that becomes ready meanwhile schedules another round.
        pumpScheduled.set(false);
        awakened();
        pump();
    }

    /** Sends the available responses. Reentrant calls through {@link #ready} leave the work to the outer one. */
    private void pump() {
        if (pumping) {
            return;
        }
        pumping = true;
        try {
            sendWhatFits();
        } finally {
            pumping = false;
        }
    }

    private void sendWhatFits() {
        for (int sent = 0; isOpen(); sent++) {
            Status end = ending();
            if (end != null) {
                end(end);
                return;
            }
            if (!isReady()) {
                return;
            }
            if (sent == MAX_WRITES_PER_ROUND) {
                schedulePump();
                return;
            }
            O response = poll();
            if (response == null) {
                return;
            }
            sendBatch(response);
        }
    }

    /** Sends {@code first}, together with as many further available responses as fit into one write. */
    private void sendBatch(O first) {
        long startNanos = System.nanoTime();
        long bytes = first.getSerializedSize();
        O next = pollIntoWrite(1, bytes);
        if (next == null) {
            send(first);
            sent(first, System.nanoTime() - startNanos);
            return;
        }
        List<O> responses = new ArrayList<>();
        responses.add(first);
        while (next != null) {
            responses.add(next);
            bytes += next.getSerializedSize();
            next = pollIntoWrite(responses.size(), bytes);
        }
        send(responses);
        long eachNanos = (System.nanoTime() - startNanos) / responses.size();
        for (O response : responses) {
            sent(response, eachNanos);
        }
    }

    /** Returns the next response if it belongs into a write that has this many messages and bytes so far. */
    private @Nullable O pollIntoWrite(int messages, long bytes) {
        boolean fits = bytes < WRITE_BYTES && messages < MAX_MESSAGES && !mustNextWait();
        return fits || holdsRest() ? poll() : null;
    }

    @Override
    protected final void ready() {
        pump();
    }
}
