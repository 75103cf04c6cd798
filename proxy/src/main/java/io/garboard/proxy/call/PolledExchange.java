package io.garboard.proxy.call;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A stream whose responses wait in the core, and are taken only when the transport has room: a client that does not
 * read holds up its own responses, whose size the core bounds, and nothing else.
 */
public abstract class PolledExchange<I extends MessageLite, O extends MessageLite> extends StreamExchange<I, O> {

    /** After so many pieces, the other streams of the event loop get their turn. */
    private static final int MAX_PIECES_A_ROUND = 8;

    /** In one piece, and fewer if they are long. */
    private static final int MAX_MESSAGES = 256;

    private static final int PIECE_BYTES = 64 << 10;

    private final AtomicBoolean pumpScheduled = new AtomicBoolean();
    private boolean pumping;

    protected PolledExchange(Opening<O> opening) {
        super(opening);
    }

    /** The next response; null if there is none now, and then {@link #schedulePump} is called when there is. */
    protected abstract @Nullable O poll();

    /** With what the stream is to end, or null. Asked before and after each response. */
    protected abstract @Nullable Status ending();

    /** A response is with the transport. Those that went in one piece share its time evenly. */
    protected void sent(O response, long nanos) {}

    /** There may be something to poll. Any thread: many calls before the loop comes round are one. */
    protected final void schedulePump() {
        if (pumpScheduled.compareAndSet(false, true)) {
            laterOnEventLoop(this::pumpNow);
        }
    }

    private void pumpNow() {
        // Cleared first: what becomes ready while this runs schedules another round.
        pumpScheduled.set(false);
        pump();
    }

    /** Sending may call {@link #ready}, which must not send from within: the loop goes on anyway. */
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
            if (sent == MAX_PIECES_A_ROUND) {
                schedulePump();
                return;
            }
            O response = poll();
            if (response == null) {
                return;
            }
            sendWith(response);
        }
    }

    /** Sends a response, and with it what is there already and short. */
    private void sendWith(O first) {
        long startNanos = System.nanoTime();
        long bytes = first.getSerializedSize();
        O next = bytes < PIECE_BYTES ? poll() : null;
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
            next = bytes < PIECE_BYTES && responses.size() < MAX_MESSAGES ? poll() : null;
        }
        send(responses);
        long eachNanos = (System.nanoTime() - startNanos) / responses.size();
        for (O response : responses) {
            sent(response, eachNanos);
        }
    }

    @Override
    protected final void ready() {
        pump();
    }
}
