package io.garboard.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * A stream's requests that wait to be sent. They are encoded into batches, because a small request takes many times its
 * size as an object or as a pending write. Requests that the heap has no room for overflow into direct memory. Not
 * thread-safe.
 */
final class QueuedRequests {

    /** A batch grows up to this size. A larger request is a batch of its own. */
    private static final int BATCH_BYTES = 2 << 10;

    /** The most requests that are decoded at once. Their size as objects is not charged to any budget. */
    private static final int REMOVED_MAX = 16;

    private final Parser<? extends MessageLite> parser;
    private final Deque<byte[]> batches = new ArrayDeque<>();
    /** The requests that follow those in {@link #batches}. */
    private final DirectQueue overflow = new DirectQueue();

    private long overflowBytes;

    QueuedRequests(Parser<? extends MessageLite> parser) {
        this.parser = parser;
    }

    /** Returns the size of a request in the queue. */
    static int sizeBytes(MessageLite request) {
        return CodedOutputStream.computeMessageSizeNoTag(request);
    }

    boolean isEmpty() {
        return batches.isEmpty() && overflow.isEmpty();
    }

    /** Returns the total {@link #sizeBytes} of the requests in direct memory. */
    long overflowBytes() {
        return overflowBytes;
    }

    /** Appends a request. It goes to direct memory if {@code overflows} is set, or if earlier requests are there. */
    void add(MessageLite request, boolean overflows) {
        if (overflows || !overflow.isEmpty()) {
            overflow.add(request.toByteArray());
            overflowBytes += sizeBytes(request);
        } else {
            addToBatch(request);
        }
    }

    /** Moves the oldest requests from direct memory to the heap: at least one, if there are any. */
    void moveSomeToHeap() {
        long untilBytes = overflowBytes - BATCH_BYTES;
        while (!overflow.isEmpty() && overflowBytes > untilBytes) {
            try {
                MessageLite request = parser.parseFrom(overflow.remove());
                overflowBytes -= sizeBytes(request);
                addToBatch(request);
            } catch (IOException e) {
                throw new UncheckedIOException("a queued request is malformed", e);
            }
        }
    }

    private void addToBatch(MessageLite request) {
        int bytes = sizeBytes(request);
        boolean appends = !batches.isEmpty() && batches.getLast().length + bytes <= BATCH_BYTES;
        byte[] before = appends ? batches.removeLast() : new byte[0];
        byte[] batch = Arrays.copyOf(before, before.length + bytes);
        try {
            CodedOutputStream.newInstance(batch, before.length, bytes).writeMessageNoTag(request);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to an array cannot fail", e);
        }
        batches.addLast(batch);
    }

    /** Removes and returns the oldest requests: at least one. The queue must not be empty. */
    List<MessageLite> removeSome() {
        if (batches.isEmpty()) {
            moveSomeToHeap();
        }
        byte[] batch = batches.removeFirst();
        CodedInputStream in = CodedInputStream.newInstance(batch);
        List<MessageLite> requests = new ArrayList<>();
        try {
            while (!in.isAtEnd() && requests.size() < REMOVED_MAX) {
                // readMessage would count one more level of nesting than the request had when it was accepted.
                requests.add(parser.parseFrom(in.readByteArray()));
            }
            if (!in.isAtEnd()) {
                batches.addFirst(Arrays.copyOfRange(batch, in.getTotalBytesRead(), batch.length));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("a queued request is malformed", e);
        }
        return requests;
    }

    void clear() {
        batches.clear();
        overflow.clear();
        overflowBytes = 0;
    }
}
